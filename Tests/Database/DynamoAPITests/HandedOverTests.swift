import DynamoAPI
import HTTP
import NodeCore
import Testing

@Suite("Operations handed to another node") struct HandedOverTests {
    @Test("a forwarded request keeps its operation and version reporting flag")
    func roundTrip() throws {
        let target = bytes("DynamoDB_20120810.GetItem")
        let body = bytes(#"{"TableName":"tab","Key":{"k":{"S":"v"}}}"#)
        let request = target + body
        for isAsked in [false, true] {
            let packed = ForwardableRequest(
                target: 0..<target.count,
                body: target.count..<request.count,
                reportsVersions: isAsked,
                in: request
            ).packed
            guard case .getItem(let read) = try ForwardableRequest.decode(packed) else {
                Issue.record("another operation")
                continue
            }
            #expect(read.table == "tab" && read.reportsVersions == isAsked)
        }
    }

    @Test("malformed and empty forwarded requests are rejected") func rejects() {
        #expect(throws: ServiceError.self) { try ForwardableRequest.decode(bytes("GetItem\0{}")) }
        #expect(throws: ServiceError.self) { try ForwardableRequest.decode([]) }
    }
}
