import NodeCore
import Primitives
import RaftGroups
import Testing

@Suite("Leases of a pair of nodes") struct LivenessTests {
    static let leader = NodeID(0)
    static let follower = NodeID(1)

    private func instant(_ milliseconds: UInt64) -> Instant {
        Instant(nanoseconds: .milliseconds(10_000 + milliseconds))
    }

    @Test("while a leader relies on a promise, the follower keeps it, whatever the delays")
    func leasesEndBeforePromises() {
        for seed in 0..<200 as Range<UInt64> {
            var random = SplitMix64(seed: seed)
            var leader = PeerLiveness(peers: [Self.follower], now: self.instant(0))
            var follower = PeerLiveness(peers: [Self.leader], now: self.instant(0))
            var heartbeats: [(at: UInt64, sentAt: UInt64)] = []
            var responses: [(at: UInt64, sentAt: UInt64)] = []
            var arrival: UInt64 = 0
            for time in 0..<4_000 as Range<UInt64> {
                let now = self.instant(time)
                if time % 60 == 0, !random.randomBool(1, outOf: 3) {
                    arrival = max(arrival, time + random.next(below: 300))
                    heartbeats.append((arrival, time))
                }
                while let first = heartbeats.first, first.at <= time {
                    heartbeats.removeFirst()
                    _ = follower.recordHeartbeat(from: Self.leader, boot: 1, now: now)
                    responses.append((time + random.next(below: 300), first.sentAt))
                }
                for response in responses where response.at == time {
                    leader.recordHeartbeatResponse(
                        from: Self.follower,
                        sentAt: self.instant(response.sentAt),
                        now: now
                    )
                }
                guard leader.holdsLease(from: Self.follower, now: now) else { continue }
                let later = now + (FailoverTiming.leaseMargin - 1)
                #expect(
                    follower.hasGrantedLease(to: Self.leader, now: later),
                    "seed \(seed) at \(time) ms"
                )
            }
        }
    }

    @Test("a lost leader that is followed again without a heartbeat times out again")
    func lostTwice() {
        var follower = PeerLiveness(peers: [Self.leader], now: self.instant(0))
        follower.markConnected(Self.leader)
        let silence = FailoverTiming.failureTimeout / .milliseconds(1)
        #expect(follower.detectLostNodes(now: self.instant(silence + 1)) == [Self.leader])
        #expect(follower.detectLostNodes(now: self.instant(silence + 500)).isEmpty)
        follower.markPeerAsLeaderHost(Self.leader, now: self.instant(1_500))
        #expect(follower.detectLostNodes(now: self.instant(1_501)).isEmpty)
        #expect(follower.isNodeLost(Self.leader), "only a greeting brings it back")
        #expect(follower.detectLostNodes(now: self.instant(1_501 + silence)) == [Self.leader])
        #expect(follower.detectLostNodes(now: self.instant(9_000)).isEmpty)
    }

    @Test("a lease starts when the heartbeat is sent, not when its response arrives")
    func leaseCountsFromSending() {
        var leader = PeerLiveness(peers: [Self.follower], now: self.instant(0))
        leader.recordHeartbeatResponse(
            from: Self.follower,
            sentAt: self.instant(0),
            now: self.instant(300)
        )
        let lease = (FailoverTiming.lease - FailoverTiming.leaseMargin) / .milliseconds(1)
        #expect(leader.holdsLease(from: Self.follower, now: self.instant(lease - 1)))
        #expect(!leader.holdsLease(from: Self.follower, now: self.instant(lease)))
        // An older answer that comes late takes nothing away.
        leader.recordHeartbeatResponse(
            from: Self.follower,
            sentAt: self.instant(200),
            now: self.instant(400)
        )
        leader.recordHeartbeatResponse(
            from: Self.follower,
            sentAt: self.instant(100),
            now: self.instant(401)
        )
        #expect(leader.holdsLease(from: Self.follower, now: self.instant(200 + lease - 1)))
    }

    @Test("acknowledging a heartbeat that requests no lease grants none")
    func unclaimedHeartbeatsGiveNoLease() {
        var leader = PeerLiveness(peers: [Self.follower], now: self.instant(0))
        leader.recordHeartbeatWithoutLease(now: self.instant(1_000))
        leader.recordHeartbeatResponse(
            from: Self.follower,
            sentAt: self.instant(1_000),
            now: self.instant(1_001)
        )
        #expect(!leader.holdsLease(from: Self.follower, now: self.instant(1_001)))
        #expect(!leader.isIsolated(now: self.instant(1_001)))
        leader.recordHeartbeatResponse(
            from: Self.follower,
            sentAt: self.instant(1_060),
            now: self.instant(1_061)
        )
        #expect(leader.holdsLease(from: Self.follower, now: self.instant(1_061)))
    }

    @Test("a restarted node assumes that it has granted a lease, for one lease period")
    func startsQuiet() {
        let lease = FailoverTiming.lease / .milliseconds(1)
        let started = PeerLiveness(peers: [Self.leader], now: self.instant(0))
        #expect(started.hasGrantedLease(to: nil, now: self.instant(lease - 1)))
        #expect(!started.hasGrantedLease(to: nil, now: self.instant(lease)))
        let alone = PeerLiveness(peers: [], now: self.instant(0))
        #expect(!alone.hasGrantedLease(to: nil, now: self.instant(0)))
    }

    @Test("a silent node is reported lost once, and returns with its next heartbeat")
    func losesSilentNodes() {
        var liveness = PeerLiveness(peers: [Self.leader], now: self.instant(0))
        liveness.markConnected(Self.leader)
        #expect(
            liveness.recordHeartbeat(from: Self.leader, boot: 4, now: self.instant(1_000)) == .none
        )
        let silence = FailoverTiming.failureTimeout / .milliseconds(1)
        #expect(liveness.detectLostNodes(now: self.instant(1_000 + silence)).isEmpty)
        #expect(liveness.detectLostNodes(now: self.instant(1_001 + silence)) == [Self.leader])
        #expect(liveness.detectLostNodes(now: self.instant(1_002 + silence)).isEmpty)
        #expect(liveness.isNodeLost(Self.leader))
        let back = self.instant(5_000)
        #expect(liveness.recordHeartbeat(from: Self.leader, boot: 4, now: back) == .returned)
        #expect(!liveness.isNodeLost(Self.leader))
        #expect(liveness.recordHeartbeat(from: Self.leader, boot: 5, now: back) == .restarted)
    }

    @Test("a node whose stream broke is lost as soon as the promise to it ran out")
    func losesDisconnectedNodes() {
        let lease = FailoverTiming.lease / .milliseconds(1)
        var liveness = PeerLiveness(peers: [Self.leader], now: self.instant(0))
        liveness.markConnected(Self.leader)
        _ = liveness.recordHeartbeat(from: Self.leader, boot: 1, now: self.instant(1_000))
        liveness.markDisconnected(Self.leader, now: self.instant(0))
        #expect(liveness.detectLostNodes(now: self.instant(1_000 + lease - 1)).isEmpty)
        #expect(liveness.detectLostNodes(now: self.instant(1_000 + lease)) == [Self.leader])
    }

    @Test("nodes of other regions are not watched") func ignoresStrangers() {
        var liveness = PeerLiveness(peers: [Self.leader], now: self.instant(0))
        #expect(liveness.recordHeartbeat(from: NodeID(9), boot: 1, now: self.instant(0)) == .none)
        #expect(liveness[NodeID(9)] == nil)
        #expect(!liveness.holdsLease(from: NodeID(9), now: self.instant(0)))
    }
}
