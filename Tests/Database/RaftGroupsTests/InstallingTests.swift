import GlobalReplication
import Journaling
import PartitionStore
import Primitives
import Raft
import RaftGroups
import Testing

/// A follower whose leader, far ahead, sends it everything again.
private struct Follower {
    static let own = ReplicaID(node: NodeID(0), incarnation: 1)
    static let leader = ReplicaID(node: NodeID(1), incarnation: 1)
    static let other = ReplicaID(node: NodeID(2), incarnation: 1)
    static let term = Term(3)

    let group: RaftGroupReplica
    var turn: EventLoopContext

    init() throws {
        let region = RegionID(0)
        let storage = try NodeStorage.inMemory()
        self.turn = EventLoopContext(
            RaftGroupSettings(region: region),
            storage,
            ClusterPeers(localNode: Self.own.node, regions: [region, region, region], now: .zero),
            HybridClock(mode: .hybrid, region: region),
            SplitMix64(seed: 1)
        )
        let members = Configuration(voters: [Self.own, Self.leader, Self.other])
        let stored = RaftGroupStorage(.catalog, storage)
        self.group = CatalogReplica(stored, Self.own, .initial(members), &self.turn)
        self.group.bootstrap(with: members)
    }

    /// The leader's next entry, which is not committed yet.
    mutating func append(_ index: UInt64) {
        let previous = LogPosition(index: LogIndex(index - 1), term: index > 1 ? Self.term : .zero)
        let entry = Entry(term: Self.term, index: LogIndex(index), kind: .noop, payload: [])
        let append = RaftMessage.Append(
            term: Self.term,
            previous: previous,
            entries: [entry],
            commit: .zero,
            wantsResponse: true
        )
        _ = self.group.receiveRaftMessage(.append(append), from: Self.leader, &self.turn)
    }

    mutating func receive(chunk sequence: UInt64) -> Bool {
        let chunk = SnapshotChunk(
            group: .catalog,
            from: Self.leader,
            to: Self.own,
            term: Self.term.value,
            base: LogPosition(index: LogIndex(90), term: Self.term),
            stream: 7,
            sequence: sequence,
            isLast: false,
            header: sequence == 0
                ? RaftSnapshotHeader(
                    applied: LogIndex(90),
                    members: Configuration(voters: [Self.own, Self.leader, Self.other]),
                    membersIndex: .zero
                ) : nil,
            records: []
        )
        return self.group.receiveSnapshotChunk(chunk, &self.turn)
    }

    /// Ends the turn, and returns what the leader was told since the last time.
    mutating func acknowledged() -> [LogIndex] {
        if self.group.flushRaft(&self.turn) { self.group.finishRaftFlush(&self.turn) }
        return self.turn.takeOutputs().compactMap { output in
            guard case .send(.appendResponse(let response), to: Self.leader) = output,
                case .matched(let index) = response.outcome
            else { return nil }
            return index
        }
    }
}

@Suite("A replica that is given everything anew") struct InstallingTests {
    @Test("without a snapshot, what was appended is acknowledged") func appends() throws {
        var follower = try Follower()
        follower.append(1)
        let told = follower.acknowledged()
        #expect(told == [LogIndex(1)])
    }

    @Test(
        "a follower that installs a snapshot acknowledges no entry of its discarded log",
        arguments: 0..<4
    )
    func saysNothing(end: Int) throws {
        var follower = try Follower()
        follower.append(1)
        let isTaken = follower.receive(chunk: 0)
        #expect(isTaken)
        let sender = Follower.leader.node
        switch end {
        case 0: break
        case 1: follower.group.abandonSnapshot(from: sender, &follower.turn)
        // Who did not hear for a while, itself perhaps stopped, is given the rest all the same.
        case 2: _ = follower.group.handleNodeLost(sender, &follower.turn)
        default:
            let takeover = RaftMessage.Append(
                term: Follower.term.next,
                previous: .zero,
                entries: [],
                commit: .zero,
                wantsResponse: true
            )
            _ = follower.group.receiveRaftMessage(
                .append(takeover),
                from: Follower.other,
                &follower.turn
            )
        }
        _ = follower.group.handleConnectionReset(sender, &follower.turn)
        let told = follower.acknowledged()
        #expect(told == [] && follower.group.isInstalling)
        let isGivenUp = end == 1 || end == 3
        let begun = follower.turn.scheduler.takeReplicasToReload()
        #expect(begun == (isGivenUp ? [.catalog] : []))
        let goesOn = follower.receive(chunk: 1)
        #expect(goesOn != isGivenUp)
    }
}
