import Agent
import Primitives
import Testing

@Suite("What an empty disk means")
struct FoundingTests {
    private typealias Word = Founding.Word

    @Test("a cluster is founded only when all are heard")
    func founding() {
        let (a, b, c) = (Word(disk: "a"), Word(disk: "b"), Word(disk: "c"))
        #expect(Founding(alone: 0, among: [a, nil, nil]) == .waits(for: [1, 2]))
        #expect(Founding(alone: 0, among: [a, b, c]) == .founds(["a", "b", "c"]))
    }

    @Test("one list is enough to tell a founder who is late from a disk that has come since")
    func late() {
        let first = Word(disk: "a", founders: ["a", "b", "c"])
        #expect(
            Founding(alone: 2, among: [first, nil, Word(disk: "c")]) == .founds(["a", "b", "c"])
        )
        #expect(
            Founding(alone: 2, among: [first, nil, Word(disk: "d")]) == .rejoins(["a", "b", "c"])
        )
    }

    @Test("data whose list is lost, and lists that differ, make nobody a founder")
    func doubt() {
        let own = Word(disk: "c")
        #expect(Founding(alone: 1, among: [Word(disk: "a", founders: []), own]) == .rejoins([]))
        let lists = [["a", "b", "c"], ["a", "b", "x"]].map { Word(disk: "a", founders: $0) }
        #expect(Founding(alone: 2, among: lists + [own]) == .rejoins(["a", "b", "x"]))
    }

    @Test("a disk of an earlier founding is outnumbered, and misleads nobody")
    func earlier() {
        let old = Word(disk: "x", founders: ["x", "y", "z", "d"])
        let new = Word(disk: "b", founders: ["a", "b", "c", "d"])
        #expect(Founding(alone: 0, among: [old, new, new, new]) == .foreign)
        #expect(
            Founding(of: 0, in: [0, 1, 2], among: [old, new, new, nil]) == .doubts(without: [1, 2])
        )
        #expect(!Founding.isConfirmed(1, among: [old, new, new, nil]))
        #expect(Founding.isConfirmed(1, among: [old, new, new, new]))
        #expect(Founding(alone: 1, among: [old, new, nil, nil]) == .goesOn(["a", "b", "c", "d"]))
        #expect(
            Founding(alone: 3, among: [old, new, new, Word(disk: "e")])
                == .rejoins(["a", "b", "c", "d"])
        )
        let lost = Word(disk: "f", founders: [])
        #expect(Founding(alone: 0, among: [lost, new, nil, nil]) == .goesOn(["a", "b", "c", "d"]))
        #expect(Founding(alone: 0, among: [lost, nil, nil, nil]) == .goesOn([]))
    }

    @Test("no node is started before most of its region can say whether its disk was put back")
    func region() {
        let list = ["a", "b", "c", "d"]
        let (a, b, d) = (
            Word(disk: "a", founders: list), Word(disk: "b"), Word(disk: "d", founders: list)
        )
        #expect(
            Founding(of: 0, in: [0, 1, 2], among: [a, nil, nil, d]) == .doubts(without: [1, 2])
        )
        #expect(
            Founding(of: 1, in: [0, 1, 2], among: [nil, b, nil, d]) == .doubts(without: [0, 2])
        )
        #expect(Founding(of: 0, in: [0, 1, 2], among: [a, b, nil, nil]) == .goesOn(list))
    }

    @Test("what is known of starts never goes back, and a disk that was replaced stays behind")
    func starts() {
        var known = KnownStarts()
        known.take(4, of: "a", disk: "first")
        known.take(2, of: "a", disk: "first")
        #expect(known.last(of: "a", disk: "first") == 4 && known.last(of: "a", disk: "next") == 0)
        known.take(1, of: "a", disk: "next")
        known.take(5, of: "a", disk: "first")
        #expect(
            known.last(of: "a", disk: "first") == .max && known.last(of: "a", disk: "next") == 1
        )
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
            switch Founding(alone: node, among: heard) {
            case .waits, .doubts, .goesOn, .foreign: break
            case .rejoins(let list): words[node].founders = list
            case .founds(let list):
                #expect(founders.insert(node).inserted, "seed \(seed), step \(step)")
                words[node].founders = list
            }
        }
        #expect(!founders.isEmpty, "seed \(seed)")
    }
}

extension Founding {
    /// Of a node that is all of its region.
    fileprivate init(alone node: Int, among words: [Word?]) {
        self.init(of: node, in: [node], among: words)
    }
}
