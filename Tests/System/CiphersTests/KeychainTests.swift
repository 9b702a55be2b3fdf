import Ciphers
import TestSupport
import Testing

@Suite("A file of master keys")
struct KeychainTests {
    @Test("the last key encrypts, and one that was added is found when it is asked for")
    func rotates() throws {
        let file = KeyFile()
        let keys = try Keychain(path: file.path)
        let first = keys.current.id
        try Keychain.addKey(to: file.path)
        let second = try Keychain(path: file.path).current.id
        #expect(second != first && keys.current.id == first)
        #expect(try keys.key(withID: second).id == second)
        #expect(try keys.key(withID: first).id == first && keys.current.id == second)
    }

    @Test("a key is not forgotten when its file is damaged, or loses it")
    func remembers() throws {
        let file = KeyFile()
        let keys = try Keychain(path: file.path)
        let first = keys.current.id
        for text in ["rubbish", String(repeating: "b", count: 64)] {
            file.write(text)
            keys.reloadKeys()
            #expect(try keys.key(withID: first).id == first)
        }
    }

    @Test(
        "a malformed key file is rejected",
        arguments: ["", "ab", String(repeating: "g", count: 64)]
    )
    func rejectsRubbish(text: String) {
        let file = KeyFile()
        file.write(text)
        #expect(throws: KeyError.self) { try Keychain(path: file.path) }
    }

    @Test("a file that others may read is refused, with the way out")
    func rejectsOpenFiles() {
        let file = KeyFile()
        file.write(String(repeating: "a", count: 64), mode: 0o640)
        let error = #expect(throws: KeyError.self) { try Keychain(path: file.path) }
        #expect(error?.message.hasSuffix("chmod 600 \(file.path)") == true)
    }
}
