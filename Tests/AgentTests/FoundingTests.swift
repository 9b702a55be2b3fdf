import Agent
import Primitives
import Testing

@Suite("What an empty disk means")
struct FoundingTests {
    private typealias Word = Founding.Word

    @Test("a cluster is founded only when all are heard")
    func founding() {
        let (a, b, c) = (Word(disk: "a"), Word(disk: "b"), Word(disk: "c"))
        #expect(Founding(of: 0, among: [a, nil, nil]) == .waits(for: [1, 2]))
        #expect(Founding(of: 0, among: [a, b, c]) == .founds(["a", "b", "c"]))
    }

    @Test("one list is enough to tell a founder who is late from a disk that has come since")
    func late() {
        let first = Word(disk: "a", founders: ["a", "b", "c"])
        #expect(Founding(of: 2, among: [first, nil, Word(disk: "c")]) == .founds(["a", "b", "c"]))
        #expect(
            Founding(of: 2, among: [first, nil, Word(disk: "d")]) == .rejoins(["a", "b", "c"])
        )
    }

    @Test("data whose list is lost, and lists that differ, make nobody a founder")
    func doubt() {
        let own = Word(disk: "c")
        #expect(Founding(of: 1, among: [Word(disk: "a", founders: []), own]) == .rejoins([]))
        let lists = [["a", "b", "c"], ["a", "b", "x"]].map { Word(disk: "a", founders: $0) }
        #expect(Founding(of: 2, among: lists + [own]) == .rejoins(["a", "b", "x"]))
    }

    @Test("a disk of an earlier founding is outnumbered, and misleads nobody")
    func earlier() {
        let old = Word(disk: "x", founders: ["x", "y", "z", "d"])
        let new = Word(disk: "b", founders: ["a", "b", "c", "d"])
        #expect(Founding(of: 0, among: [old, new, new, nil]) == .foreign)
        #expect(Founding(of: 1, among: [old, new, nil, nil]) == .goesOn(["a", "b", "c", "d"]))
        #expect(
            Founding(of: 3, among: [old, new, new, Word(disk: "e")])
                == .rejoins(["a", "b", "c", "d"])
        )
        let lost = Word(disk: "f", founders: [])
        #expect(Founding(of: 0, among: [lost, new, nil, nil]) == .goesOn(["a", "b", "c", "d"]))
        #expect(Founding(of: 0, among: [lost, nil, nil, nil]) == .goesOn([]))
    }

    /// Agents ask, hear some of the others, and lose their disks, in any order; one keeps its own.
    @Test("no node founds twice", arguments: UInt64(1)...50)
    func once(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        var words = (0..<4).map { Word(disk: "disk \($0)") }
        var founders: Set<Int> = []
        for step in 0..<200 {
            let node = Int(random.below(4))
            // Until another has the list, nothing can have been promised to anybody.
            if node != 0, words[0].founders != nil || founders.isEmpty, random.below(5) == 0 {
                words[node] = Word(disk: "disk of step \(step)")
            }
            guard words[node].founders == nil else { continue }
            let heard = words.indices.map { $0 == node || random.below(3) > 0 ? words[$0] : nil }
            switch Founding(of: node, among: heard) {
            case .waits, .goesOn, .foreign: break
            case .rejoins(let list): words[node].founders = list
            case .founds(let list):
                #expect(founders.insert(node).inserted, "seed \(seed), step \(step)")
                words[node].founders = list
            }
        }
        #expect(!founders.isEmpty, "seed \(seed)")
    }
}
