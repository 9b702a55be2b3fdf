import Testing
import Topology

@Suite("What a program that Atoll starts is given")
struct AdmittanceTests {
    static func door(users: String) throws -> ClusterClientCredentials {
        let settings = try Topology.load(nameOrPath: "closed", defaultName: "atoll").security
        let file = #"{"root": {"key": "ROOT", "secret": "s"}, "users": {\#(users)}}"#
        return ClusterClientCredentials(settings, directory: "") { _ in Array(file.utf8) }
    }

    @Test("an unknown access key is replaced by the root key, but a revoked key is not")
    func keepsWhatConfines() throws {
        let alice = ClientEnvironment.current.settingVariables(["AWS_ACCESS_KEY_ID": "ALICE"])
        let before = try Self.door(users: #""alice": {"key": "ALICE"}"#)
        let after = try Self.door(users: "")
        #expect(after.addingCredentials(to: alice)["AWS_ACCESS_KEY_ID"] == "ROOT")
        let node = alice.settingVariables([
            ClusterClientCredentials.keyAtStartVariable: try #require(before.nonRootKey(in: alice))
        ])
        #expect(after.addingCredentials(to: node)["AWS_ACCESS_KEY_ID"] == "ALICE")
        #expect(before.nonRootKey(in: after.addingCredentials(to: alice)) == nil)
    }
}
