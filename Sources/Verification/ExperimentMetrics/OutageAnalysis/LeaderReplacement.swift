public import History

/// A partition whose leader stopped, and the node that led it next.
public struct LeaderReplacement: Equatable, Sendable {
    public var partition: ReplicaTraceRecord.Partition
    public var stopped: TrafficWindow.Node
    /// Nil while the partition has no leader.
    public var successor: TrafficWindow.Node?
    /// The time from the stop until the successor could serve requests.
    public var unavailable: HistoryTime?
}

extension TrafficWindow {
    /// Finds the partitions of some tables whose leaders stopped in regions that kept other nodes.
    func findLeaderReplacements(of tables: Set<UInt64>, _ setting: OutageSetting)
        -> [LeaderReplacement]
    {
        setting.causes.filter(\.fault.kind.stopsProcesses).flatMap { cause in
            let leaders = self.leaders(of: tables, at: cause.from).filter {
                cause.fault.nodes.contains(setting.cluster.nodes[Int($0.node.index)])
                    && !cause.fault.downRegions.contains(
                        setting.cluster.regions[Int($0.node.region)]
                    )
            }
            return leaders.map { node, partition in
                let next = self.nextLeader(of: partition, after: node, stoppedBy: cause)
                return LeaderReplacement(
                    partition: partition,
                    stopped: node,
                    successor: next?.node,
                    unavailable: next.map { $0.time - cause.from }
                )
            }
        }
    }

    /// Returns the leader of each partition, by region and partition.
    private func leaders(of tables: Set<UInt64>, at time: HistoryTime)
        -> [(node: Node, partition: ReplicaTraceRecord.Partition)]
    {
        var latest: [Node: Leadership] = [:]
        for record in self.leaderships where record.time <= time { latest[record.node] = record }
        // A former leader records its loss up to a second after its successor's gain.
        var leaders: [(node: Node, partition: ReplicaTraceRecord.Partition)] = []
        for record in latest.values.sorted(by: { $0.time < $1.time }) {
            leaders.removeAll { leader in
                leader.node.region == record.node.region
                    && record.partitions.contains { $0.id == leader.partition.id }
            }
            leaders += record.partitions.filter { tables.contains($0.table) }.map {
                (record.node, $0)
            }
        }
        return leaders.sorted {
            ($0.node.region, $0.partition.table, $0.partition.number) < (
                $1.node.region, $1.partition.table, $1.partition.number
            )
        }
    }

    private func nextLeader(
        of partition: ReplicaTraceRecord.Partition,
        after stopped: Node,
        stoppedBy cause: Outage
    ) -> (node: Node, time: HistoryTime)? {
        var holders: Set<Node> = []
        var gains: [(node: Node, time: HistoryTime)] = []
        for record in self.leaderships where record.node.region == stopped.region {
            guard record.partitions.contains(where: { $0.id == partition.id }) else {
                holders.remove(record.node)
                continue
            }
            if holders.insert(record.node).inserted, record.time > cause.from {
                gains.append((record.node, record.time))
            }
        }
        if let first = gains.min(by: { $0.time < $1.time }) { return first }
        // A node that thaws before an election simply continues.
        guard cause.fault.kind == .freeze, holders.contains(stopped) else { return nil }
        return cause.until.map { (stopped, $0) }
    }
}
