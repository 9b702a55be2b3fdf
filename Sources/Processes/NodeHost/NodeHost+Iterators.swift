import DynamoAPI
import NodeCore
import Primitives
import Topology

/// Keeps shard iterators valid in a cluster that still runs older binaries.
extension NodeHost {
    /// Removes the ARN from a response's shard iterator, if an older process could receive it.
    @inline(__always)
    func downgradeShardIterator(in reply: OperationOutcome) -> OperationOutcome {
        guard case .success(.stream(let response), let note) = reply, !self.prefixesIterators
        else { return reply }
        return .success(.stream(response.withoutIteratorPrefix), note)
    }

    /// Whether the gateway and all nodes of this region accept an iterator that starts with an ARN.
    private var prefixesIterators: Bool {
        let format = FormatVersions.recordSections
        return self.options.gatewayFormat >= format
            && self.topology.region(self.member.region).nodes.allSatisfy {
                self.network.lastKnownFormat(of: $0) ?? format >= format
            }
    }
}
