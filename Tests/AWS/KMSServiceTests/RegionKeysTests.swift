import AWSProtocols
import JSON
import KMSService
import Primitives
import Testing

private struct Bench {
    var keys = RegionalKeyStore(region: "us-east-1")
    var now = WallTime(seconds: 1_000_000)

    var book: KMSKeyStates { KMSKeyStates([self.keys]) }

    mutating func pass(days: UInt64) { self.now.nanoseconds += .seconds(days * 86_400) }

    @discardableResult
    mutating func ask(_ operation: String, _ input: JSONValue) throws -> JSONValue {
        try self.keys.handleRequest(operation, input, .real, at: self.now)
    }

    /// The code of a refusal, which must have changed nothing.
    mutating func rejection(_ operation: String, _ input: JSONValue) -> String? {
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
        #expect(bench.rejection("EnableKey", named) == "KMSInvalidStateException")
        try bench.ask("CancelKeyDeletion", named)
        #expect(bench.book.activeOutage(of: key) == KMSKeyOutage(.disabled, since: since))
        #expect(bench.keys.keysDueForArchival(.real, at: bench.now).isEmpty)
        bench.pass(days: 1)
        #expect(bench.keys.keysDueForArchival(.real, at: bench.now) == [key: since])
        try bench.ask("EnableKey", named)
        #expect(bench.book.activeOutage(of: key) == nil)
        #expect(bench.keys.keysDueForArchival(.real, at: bench.now).isEmpty)
    }

    @Test("a deleted key loses its aliases, and stays in the book") func deletion() throws {
        var bench = Bench()
        let key = try bench.newKey()
        try bench.ask("CreateAlias", ["AliasName": "alias/a", "TargetKeyId": .string(key)])
        try bench.ask("ScheduleKeyDeletion", ["KeyId": .string(key), "PendingWindowInDays": 7])
        bench.pass(days: 7)
        #expect(bench.keys.deleteDueKeys(at: bench.now) == [key])
        #expect(bench.rejection("DescribeKey", ["KeyId": .string(key)]) == "NotFoundException")
        #expect(bench.book.aliases.isEmpty)
        #expect(bench.book.activeOutage(of: key)?.cause == .deleted)
    }

    @Test("what is over a limit, or not there, changes nothing") func rejections() throws {
        var bench = Bench()
        let key = JSONValue.string(try bench.newKey())
        for number in 0...KMSQuotas.aliasesPerKey {
            let alias: JSONValue = ["AliasName": .string("alias/\(number)"), "TargetKeyId": key]
            let expected = number < KMSQuotas.aliasesPerKey ? nil : "LimitExceededException"
            #expect(bench.rejection("CreateAlias", alias) == expected)
        }
        let unsupported = "UnsupportedOperationException"
        #expect(bench.rejection("CreateKey", ["KeySpec": "RSA_2048"]) == unsupported)
        #expect(bench.rejection("CreateGrant", ["KeyId": key]) == unsupported)
        #expect(bench.rejection("DisableKey", ["KeyId": "alias/0"]) == "InvalidArnException")
    }

    private static func policy(_ action: String, principal: String = #""Principal":"*","#)
        -> JSONValue
    {
        .string(#"{"Statement":{"Effect":"Allow",\#(principal)"Action":"\#(action)"}}"#)
    }

    @Test("a key has the default policy until it is given one") func policies() throws {
        var bench = Bench()
        let key: JSONValue = ["KeyId": .string(try bench.newKey())]
        let text = try #require(try bench.ask("GetKeyPolicy", key)["Policy"]?.string)
        let statement = try JSONValue(parsing: Array(text.utf8)).arrayMember("Statement").first
        #expect(statement?["Principal"] == ["AWS": "arn:aws:iam::000000000000:root"])
        try bench.ask("PutKeyPolicy", key.addingMembers(["Policy": Self.policy("kms:Put*")]))
        #expect(try bench.ask("GetKeyPolicy", key)["Policy"] == Self.policy("kms:Put*"))
        #expect(try bench.ask("ListKeyPolicies", key)["PolicyNames"] == ["default"])
        let locked: JSONValue = [
            "Policy": Self.policy("kms:Decrypt"), "BypassPolicyLockoutSafetyCheck": true,
        ]
        let id = try #require(try bench.ask("CreateKey", locked)["KeyMetadata"]?["KeyId"])
        #expect(try bench.ask("GetKeyPolicy", ["KeyId": id])["Policy"] == locked["Policy"])
        #expect(
            RegionalKeyStore.decodeAll(from: RegionalKeyStore.encodeAll([bench.keys])) == [
                bench.keys
            ]
        )
    }

    @Test("an invalid policy leaves the previous one") func invalidPolicies() throws {
        var bench = Bench()
        let key: JSONValue = ["KeyId": .string(try bench.newKey())]
        let valid = key.addingMembers(["Policy": Self.policy("kms:*")])
        try bench.ask("PutKeyPolicy", valid)
        let malformed = [
            "{", "[]", Self.policy("kms:Put"), Self.policy("kms:Get*"),
            Self.policy("kms:*", principal: ""),
        ]
        for policy in malformed {
            let code = bench.rejection("PutKeyPolicy", key.addingMembers(["Policy": policy]))
            #expect(code == "MalformedPolicyDocumentException", "\(policy)")
        }
        #expect(bench.rejection("PutKeyPolicy", key) == "ValidationException")
        let named = valid.addingMembers(["PolicyName": "other"])
        #expect(bench.rejection("PutKeyPolicy", named) == "NotFoundException")
        let large: JSONValue = ["Policy": Self.policy(String(repeating: "*", count: 32_700))]
        let codes = (0...16).map { _ in bench.rejection("CreateKey", large) }
        #expect(codes == Array(repeating: nil, count: 16) + ["LimitExceededException"])
    }

    @Test("all is read as it was saved") func saving() throws {
        var bench = Bench()
        let key = JSONValue.string(try bench.newKey())
        try bench.ask("CreateAlias", ["AliasName": "alias/a", "TargetKeyId": key])
        try bench.ask("TagResource", ["KeyId": key, "Tags": [["TagKey": "a", "TagValue": ""]]])
        try bench.ask("EnableKeyRotation", ["KeyId": key])
        try bench.ask("ScheduleKeyDeletion", ["KeyId": key])
        bench.keys.archivals = [TableArchivalRecord(table: "t", tableID: "1", beganAt: bench.now)]
        #expect(
            RegionalKeyStore.decodeAll(from: RegionalKeyStore.encodeAll([bench.keys])) == [
                bench.keys
            ]
        )
    }
}
