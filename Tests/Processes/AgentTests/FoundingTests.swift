import Agent
import Primitives
import Testing

@Suite("What an empty disk means")
struct FoundingTests {
    private typealias Word = BootstrapDecision.DiskIdentity

    @Test("a cluster bootstraps only after every agent responds")
    func founding() {
        let (a, b, c) = (Word(disk: "a"), Word(disk: "b"), Word(disk: "c"))
        #expect(BootstrapDecision(alone: 0, among: [a, nil, nil]) == .waitForAgents(for: [1, 2]))
        #expect(BootstrapDecision(alone: 0, among: [a, b, c]) == .bootstrap(["a", "b", "c"]))
    }

    @Test("one member list distinguishes a late initial member from a replaced disk")
    func late() {
        let first = Word(disk: "a", initialMembers: ["a", "b", "c"])
        #expect(
            BootstrapDecision(alone: 2, among: [first, nil, Word(disk: "c")])
                == .bootstrap(["a", "b", "c"])
        )
        #expect(
            BootstrapDecision(alone: 2, among: [first, nil, Word(disk: "d")])
                == .rejoin(["a", "b", "c"])
        )
    }

    @Test("a node does not bootstrap if member lists are lost or disagree")
    func doubt() {
        let own = Word(disk: "c")
        #expect(
            BootstrapDecision(alone: 1, among: [Word(disk: "a", initialMembers: []), own])
                == .rejoin([])
        )
        let lists = [["a", "b", "c"], ["a", "b", "x"]].map { Word(disk: "a", initialMembers: $0) }
        #expect(BootstrapDecision(alone: 2, among: lists + [own]) == .rejoin(["a", "b", "x"]))
    }

    @Test("the majority's member list overrides a disk from an earlier bootstrap")
    func earlier() {
        let old = Word(disk: "x", initialMembers: ["x", "y", "z", "d"])
        let new = Word(disk: "b", initialMembers: ["a", "b", "c", "d"])
        #expect(BootstrapDecision(alone: 0, among: [old, new, new, new]) == .foreign)
        #expect(
            BootstrapDecision(of: 0, in: [0, 1, 2], among: [old, new, new, nil])
                == .noRegionQuorum(without: [1, 2])
        )
        #expect(!BootstrapDecision.isConfirmedByMajority(1, among: [old, new, new, nil]))
        #expect(BootstrapDecision.isConfirmedByMajority(1, among: [old, new, new, new]))
        #expect(
            BootstrapDecision(alone: 1, among: [old, new, nil, nil])
                == .resume(["a", "b", "c", "d"])
        )
        #expect(
            BootstrapDecision(alone: 3, among: [old, new, new, Word(disk: "e")])
                == .rejoin(["a", "b", "c", "d"])
        )
        let lost = Word(disk: "f", initialMembers: [])
        #expect(
            BootstrapDecision(alone: 0, among: [lost, new, nil, nil])
                == .resume(["a", "b", "c", "d"])
        )
        #expect(BootstrapDecision(alone: 0, among: [lost, nil, nil, nil]) == .resume([]))
    }

    @Test("a node starts only after a majority of its region responds")
    func region() {
        let list = ["a", "b", "c", "d"]
        let (a, b, d) = (
            Word(disk: "a", initialMembers: list), Word(disk: "b"),
            Word(disk: "d", initialMembers: list)
        )
        #expect(
            BootstrapDecision(of: 0, in: [0, 1, 2], among: [a, nil, nil, d])
                == .noRegionQuorum(without: [1, 2])
        )
        #expect(
            BootstrapDecision(of: 1, in: [0, 1, 2], among: [nil, b, nil, d])
                == .noRegionQuorum(without: [0, 2])
        )
        #expect(BootstrapDecision(of: 0, in: [0, 1, 2], among: [a, b, nil, nil]) == .resume(list))
    }

    @Test("start counters never decrease, and a replaced disk stays outdated")
    func starts() {
        var known = PeerRestartCounters()
        known.recordStartCount(4, of: "a", disk: "first")
        known.recordStartCount(2, of: "a", disk: "first")
        #expect(
            known.startCount(of: "a", disk: "first") == 4
                && known.startCount(of: "a", disk: "next") == 0
        )
        known.recordStartCount(1, of: "a", disk: "next")
        known.recordStartCount(5, of: "a", disk: "first")
        #expect(
            known.startCount(of: "a", disk: "first") == .max
                && known.startCount(of: "a", disk: "next") == 1
        )
    }

    /// Agents ask, hear some of the others, and lose their disks, in any order; one keeps its own.
    @Test("no node bootstraps twice", arguments: UInt64(1)...50)
    func once(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        var words = (0..<4).map { Word(disk: "disk \($0)") }
        var initialMembers: Set<Int> = []
        for step in 0..<200 {
            let node = Int(random.next(below: 4))
            // Until another has the list, nothing can have been promised to anybody.
            if node != 0, words[0].initialMembers != nil || initialMembers.isEmpty,
                random.next(below: 5) == 0
            {
                words[node] = Word(disk: "disk of step \(step)")
            }
            guard words[node].initialMembers == nil else { continue }
            let heard = words.indices.map {
                $0 == node || random.next(below: 3) > 0 ? words[$0] : nil
            }
            switch BootstrapDecision(alone: node, among: heard) {
            case .waitForAgents, .noRegionQuorum, .resume, .foreign: break
            case .rejoin(let list): words[node].initialMembers = list
            case .bootstrap(let list):
                #expect(initialMembers.insert(node).inserted, "seed \(seed), step \(step)")
                words[node].initialMembers = list
            }
        }
        #expect(!initialMembers.isEmpty, "seed \(seed)")
    }
}

extension BootstrapDecision {
    /// Of a node that is all of its region.
    fileprivate init(alone node: Int, among words: [DiskIdentity?]) {
        self.init(of: node, in: [node], among: words)
    }
}
