import DynamoAPI
import Testing

@Suite("The registry of operations")
struct RegistryTests {
    @Test("has 62 operations of DynamoDB and 4 of Streams, each once")
    func complete() {
        let dynamo = OperationRegistry.all.filter { $0.api != .lambda }.map(\.name)
        #expect(dynamo.count == 66 && Set(dynamo).count == 66)
        #expect(OperationRegistry.all.filter { $0.api == .streams }.count == 4)
        #expect(Set(OperationRegistry.all.map(\.target)).count == OperationRegistry.all.count)
    }

    @Test("an operation that reads or writes items says how its capacity is counted")
    func capacity() {
        for operation in OperationRegistry.all {
            #expect((operation.capacity == .none) == (operation.accessKind == .control))
        }
    }
}
