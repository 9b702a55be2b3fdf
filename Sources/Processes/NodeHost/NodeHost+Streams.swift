import ControlAPI
import DynamoAPI
import NodeCore
import Primitives
import RaftGroups

/// Reports and rolls the stream shards of the partitions that this node leads.
extension NodeHost {
    func reportStreams(_: NoParameters) -> NodeAPI.StreamList {
        .init {
            $0.catalogVersion = self.core.node.catalogVersion
            $0.streams = self.core.node.reporter.streamReports(now: self.now).map(
                Self.encodeStreamReport
            )
        }
    }

    func rollOverStreamShards(_ request: NodeAPI.ShardRolloverRequest) throws(APIError)
        -> Acknowledgment
    {
        let shards = request.roll.filter { $0.count == 2 }
        guard !shards.isEmpty else {
            throw APIError(400, "'roll' must list shards as [partition, entry]")
        }
        self.submitEvent(.rollShards(shards.map { OpenShard(PartitionID($0[0]), start: $0[1]) }))
        return Acknowledgment()
    }

    private static func encodeStreamReport(_ report: StreamReport) -> NodeAPI.StreamList.Stream {
        .init {
            ($0.table, $0.deleted, $0.on) = (report.table, report.isSealed, report.isEnabled)
            $0.stream = TimestampFormat.formatStreamLabel(report.stream.enabledAt)
            $0.view = report.stream.view.name
            ($0.partitions, $0.retired) = (report.partitionCount, report.retiredCount)
            $0.led = report.parts.map { part in
                .init {
                    ($0.partition, $0.open) = (part.partition.number, part.openShardStart)
                    ($0.keptSinceNs, $0.shortened) = (
                        part.keptSince?.nanoseconds, part.wasTrimmedEarly
                    )
                    ($0.bytes, $0.bytesMax) = (part.bytes, part.bytesMax)
                    ($0.range.from, $0.range.to) = Self.formatRangeAsHex(part.range)
                    ($0.closed, $0.followsParent) = (part.isClosed, part.followsParent)
                }
            }
        }
    }
}
