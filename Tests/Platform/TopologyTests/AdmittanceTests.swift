import Testing
import Topology

@Suite("What a program that Atoll starts is given")
struct AdmittanceTests {
    static func door(users: String) throws -> Admittance {
        let settings = try Topology.load(nameOrPath: "closed", defaultName: "atoll").security
        let file = #"{"root": {"key": "ROOT", "secret": "s"}, "users": {\#(users)}}"#
        return Admittance(settings, directory: "") { _ in Array(file.utf8) }
    }

    @Test("a stranger's key gives way to the root's, and one that was taken away does not")
    func keepsWhatConfines() throws {
        let alice = ClientEnvironment.current.setting(["AWS_ACCESS_KEY_ID": "ALICE"])
        let before = try Self.door(users: #""alice": {"key": "ALICE"}"#)
        let after = try Self.door(users: "")
        #expect(after.granted(to: alice)["AWS_ACCESS_KEY_ID"] == "ROOT")
        let node = alice.setting([Admittance.formerKey: try #require(before.limitedKey(in: alice))])
        #expect(after.granted(to: node)["AWS_ACCESS_KEY_ID"] == "ALICE")
        #expect(before.limitedKey(in: after.granted(to: alice)) == nil)
    }
}
