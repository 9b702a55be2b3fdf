import DynamoAPI
import Testing

@Suite("UpdateTable: disassociation and its protection") struct DisassociationRequestTests {
    private static let action =
        #""Disassociate":{"RegionName":"eu-west-1","DisassociationMode":"WAIT_FOR_REPLICATION"}"#
    private static let start = #""ReplicaUpdates":[{\#(action)}]"#
    private static let protect = #""DisassociationProtectionEnabled":false"#
    private static let delete = #""Delete":{"RegionName":"us-east-2"}"#

    private func update(_ members: String) throws -> DynamoAPI.Operation {
        try decode(.updateTable, #"{"TableName":"tab",\#(members)}"#)
    }

    @Test func disassociationAndProtectionRequestsAreDecoded() throws {
        var expected = UpdateTableRequest(table: "tab")
        expected.disassociation = .start(region: "eu-west-1")
        #expect(try self.update(Self.start) == .table(.update(expected)))
        expected.disassociation = .protect(false)
        #expect(try self.update(Self.protect) == .table(.update(expected)))
    }

    @Test(arguments: [
        (#""ReplicaUpdates":[{"Disassociate":{"RegionName":"eu-west-1"}}]"#, "must not be null"),
        ("\(start),\(protect)", "Disassociate must be the only operation"),
        (#"\#(start),"MultiRegionConsistency":"EVENTUAL""#, "Disassociate must be the only"),
        (#""ReplicaUpdates":[{\#(delete)},{\#(action)}]"#, "Disassociate must be the only"),
        (#""ReplicaUpdates":[{\#(delete),\#(action)}]"#, "Disassociate must be the only"),
        (#"\#(protect),"DeletionProtectionEnabled":true"#, "DisassociationProtection modification"),
    ]) func invalidDisassociationRequestsAreRejected(members: String, text: String) {
        let error = #expect(throws: ServiceError.self) { try self.update(members) }
        #expect(error?.kind == .validation && error?.message.contains(text) == true)
    }
}
