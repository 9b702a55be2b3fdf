// Tier: quick

import Raft
import Testing

@Suite("Followers that keep reconnecting") struct ReconnectionTests {
    @Test("the leader stays only if a majority responds", arguments: [[3], [2, 3]] as [Set<Int>])
    func quorumCheck(silent: Set<Int>) throws {
        var group = Group(voters: 3)
        group.elect(1)
        group.isolated = silent
        try group.propose(1, "a")
        for _ in 0...ConsensusLimits.electionTimeout / ConsensusLimits.tickInterval {
            group.peerReset(1, 2)
            group.peerReset(1, 3)
            group.run(ConsensusLimits.tickInterval)
        }
        #expect(group[1].replica.isLeader == (silent.count == 1))
    }
}
