import AWSProtocols
import JSON
import KMSService
import Primitives
import Testing

private struct Bench {
    var keys = RegionKeys(region: "us-east-1")
    var now = WallTime(seconds: 1_000_000)

    var book: KeyBook { KeyBook([self.keys]) }

    mutating func pass(days: UInt64) { self.now.nanoseconds += .seconds(days * 86_400) }

    @discardableResult
    mutating func ask(_ operation: String, _ input: JSONValue) throws -> JSONValue {
        try self.keys.answer(operation, input, .real, at: self.now)
    }

    /// The code of a refusal, which must have changed nothing.
    mutating func refusal(_ operation: String, _ input: JSONValue) -> String? {
        let before = self.keys
        do {
            try self.ask(operation, input)
            return nil
        } catch {
            return self.keys == before ? (error as? ServiceFailure)?.code : "it changed"
        }
    }

    mutating func newKey() throws -> String {
        try self.ask("CreateKey", [:])["KeyMetadata"]?["Arn"]?.string ?? ""
    }
}

@Suite("KMS in one region") struct RegionKeysTests {
    @Test("a loss counts from its first cause, until the key is enabled") func loss() throws {
        var bench = Bench()
        let (key, since) = (try bench.newKey(), bench.now)
        let named: JSONValue = ["KeyId": .string(key)]
        try bench.ask("DisableKey", named)
        bench.pass(days: 6)
        try bench.ask("ScheduleKeyDeletion", named)
        #expect(bench.refusal("EnableKey", named) == "KMSInvalidStateException")
        try bench.ask("CancelKeyDeletion", named)
        #expect(bench.book.lasting(key) == KeyLoss(.disabled, since: since))
        #expect(bench.keys.overdue(.real, at: bench.now).isEmpty)
        bench.pass(days: 1)
        #expect(bench.keys.overdue(.real, at: bench.now) == [key: since])
        try bench.ask("EnableKey", named)
        #expect(bench.book.lasting(key) == nil)
        #expect(bench.keys.overdue(.real, at: bench.now).isEmpty)
    }

    @Test("a deleted key loses its aliases, and stays in the book") func deletion() throws {
        var bench = Bench()
        let key = try bench.newKey()
        try bench.ask("CreateAlias", ["AliasName": "alias/a", "TargetKeyId": .string(key)])
        try bench.ask("ScheduleKeyDeletion", ["KeyId": .string(key), "PendingWindowInDays": 7])
        bench.pass(days: 7)
        #expect(bench.keys.advance(to: bench.now) == [key])
        #expect(bench.refusal("DescribeKey", ["KeyId": .string(key)]) == "NotFoundException")
        #expect(bench.book.aliases.isEmpty)
        #expect(bench.book.lasting(key)?.cause == .deleted)
    }

    @Test("what is over a limit, or not there, changes nothing") func refusals() throws {
        var bench = Bench()
        let key = JSONValue.string(try bench.newKey())
        for number in 0...KeyQuotas.aliasesPerKey {
            let alias: JSONValue = ["AliasName": .string("alias/\(number)"), "TargetKeyId": key]
            let expected = number < KeyQuotas.aliasesPerKey ? nil : "LimitExceededException"
            #expect(bench.refusal("CreateAlias", alias) == expected)
        }
        let unsupported = "UnsupportedOperationException"
        #expect(bench.refusal("CreateKey", ["KeySpec": "RSA_2048"]) == unsupported)
        #expect(bench.refusal("CreateGrant", ["KeyId": key]) == unsupported)
        #expect(bench.refusal("DisableKey", ["KeyId": "alias/0"]) == "InvalidArnException")
    }

    @Test("all is read as it was saved") func saving() throws {
        var bench = Bench()
        let key = JSONValue.string(try bench.newKey())
        try bench.ask("CreateAlias", ["AliasName": "alias/a", "TargetKeyId": key])
        try bench.ask("TagResource", ["KeyId": key, "Tags": [["TagKey": "a", "TagValue": ""]]])
        try bench.ask("EnableKeyRotation", ["KeyId": key])
        try bench.ask("ScheduleKeyDeletion", ["KeyId": key])
        bench.keys.archivals = [Archival(table: "t", tableID: "1", beganAt: bench.now)]
        #expect(RegionKeys.all(saved: RegionKeys.saved([bench.keys])) == [bench.keys])
    }
}
