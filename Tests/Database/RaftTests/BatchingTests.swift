// Tier: quick

import Primitives
import Raft
import Testing

@Suite("A leader that batches") struct BatchingTests {
    /// Replica 1 leads and batches, and the lowest-numbered followers formed its last majority.
    private func makeGroup(voters: Int = 3, learners: Int = 0) -> Group {
        var group = Group(voters: voters, learners: learners)
        group.elect(1)
        group[1].replica.isBatching = true
        _ = group.takeEvents()
        return group
    }

    @Test("an entry costs two messages for each follower in the majority", arguments: [3, 5])
    func messageCounts(voters: Int) throws {
        var group = self.makeGroup(voters: voters)
        try group.write(count: 10)
        #expect(group.takeMessageCount() == 10 * 2 * (voters / 2))
        #expect(group[1].commit == 11 && group[1].replica.hasDeferredMessages)
        #expect(group[2].commit == 10 && group[voters].terms.count == 1)

        // The majority gets the commit index; the others get one batch and acknowledge it.
        group.flushDeferredMessages()
        #expect(group.takeMessageCount() == 3 * (voters / 2))
        #expect(group.commits == Array(repeating: 11, count: voters))
        #expect(!group[1].replica.hasDeferredMessages)

        group[1].replica.isBatching = false
        try group.write(count: 10)
        #expect(group.takeMessageCount() == 10 * 3 * (voters - 1))
    }

    @Test("a deferred follower replaces a silent one after one flush", arguments: [3, 5])
    func silentFollower(voters: Int) throws {
        var group = self.makeGroup(voters: voters)
        group.isolated = [2]
        try group.write()
        #expect(group[1].commit == 1 && group[1].replica.hasDeferredMessages)
        group.flushDeferredMessages()
        #expect(group[1].commit == 2)
        try group.write(count: 3)
        #expect(group[1].commit == 5)
    }

    @Test("a deferred follower replaces one that is down at once", arguments: [3, 5])
    func downFollower(voters: Int) throws {
        var group = self.makeGroup(voters: voters)
        group.isolated = [2]
        try group.write()
        group.peerDown(1, 2)
        group.stabilize()
        #expect(group[1].commit == 2)
        try group.write(count: 3)
        #expect(group[1].commit == 5)
    }

    @Test("a batch is sent when it reaches the entry limit") func entryLimit() throws {
        var group = self.makeGroup()
        try group.write(count: ConsensusLimits.deferredEntriesMax - 1)
        #expect(group[3].terms.count == 1)
        try group.write()
        #expect(group[3].terms.count == 1 + ConsensusLimits.deferredEntriesMax)
    }

    @Test("a batch is sent when it reaches the byte limit") func byteLimit() throws {
        var group = self.makeGroup()
        let quarter = ConsensusLimits.deferredBytesMax / 4 - ConsensusLimits.entryOverheadBytes
        try group.write(count: 3, bytes: quarter)
        #expect(group[3].terms.count == 1)
        try group.write(bytes: quarter)
        #expect(group[3].terms.count == 5)
    }

    @Test("a learner gets every entry at once") func learner() throws {
        var group = self.makeGroup(learners: 1)
        try group.write(count: 3)
        #expect(group[3].terms.count == 1 && group[4].terms.count == 4)
    }

    @Test("removing the majority's follower does not wait for a flush") func removal() throws {
        var group = self.makeGroup()
        try group.write(count: 3)
        try group[1].configure(Configuration(voters: [Group.id(1), Group.id(3)]))
        group.endTurn(1)
        group.stabilize()
        #expect(group[1].commit == 5)
    }

    @Test("a transfer to a deferred follower does not wait for a flush") func transfer() throws {
        var group = self.makeGroup()
        try group.write(count: 3)
        try group[1].transfer(to: Group.id(3))
        group.endTurn(1)
        group.stabilize()
        #expect(group.leaders == [3])
        #expect(group.commits == [5, 5, 5])
    }
}

extension Group {
    fileprivate var commits: [Int] { self.numbers.map { self[$0].commit } }

    /// Proposes entries at replica 1, and delivers all messages after each.
    fileprivate mutating func write(count: Int = 1, bytes: Int = 1) throws {
        for _ in 0..<count {
            try self.propose(1, String(repeating: "a", count: bytes))
            self.stabilize()
        }
    }

    /// Flushes replica 1 once without batching, as a node does at each tick.
    fileprivate mutating func flushDeferredMessages() {
        self[1].replica.isBatching = false
        self.endTurn(1)
        self[1].replica.isBatching = true
        self.stabilize()
    }

    fileprivate mutating func takeMessageCount() -> Int {
        self.takeEvents().map(\.effect).sent.count
    }
}
