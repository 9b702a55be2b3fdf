import ControlAPI
import DynamoAPI
import NodeCore
import Primitives
import RaftGroups

/// Reports and rolls the stream shards of the partitions that this node leads.
extension NodeHost {
    func streams(_: NoParameters) -> NodeAPI.Streams {
        .init {
            $0.catalogVersion = self.core.node.catalogVersion
            $0.streams = self.core.node.reporter.streamReports(now: self.now).map(Self.message)
        }
    }

    func rollShards(_ request: NodeAPI.RollRequest) throws(APIError) -> Acknowledgment {
        let shards = request.roll.filter { $0.count == 2 }
        guard !shards.isEmpty else {
            throw APIError(400, "'roll' must list shards as [partition, entry]")
        }
        self.submit(.rollShards(shards.map { OpenShard(PartitionID($0[0]), start: $0[1]) }))
        return Acknowledgment()
    }

    private static func message(_ report: StreamReport) -> NodeAPI.Streams.Stream {
        .init {
            ($0.table, $0.deleted, $0.on) = (report.table, report.isSealed, report.isEnabled)
            $0.stream = TimestampFormat.label(report.stream.enabledAt)
            $0.view = report.stream.view.name
            ($0.partitions, $0.retired) = (report.partitionCount, report.retiredCount)
            $0.led = report.parts.map { part in
                .init {
                    ($0.partition, $0.open) = (part.partition.number, part.open)
                    ($0.keptSinceNs, $0.shortened) = (part.keptSince?.nanoseconds, part.wasTrimmedEarly)
                    ($0.bytes, $0.bytesMax) = (part.bytes, part.bytesMax)
                    ($0.range.from, $0.range.to) = Self.hexBounds(of: part.range)
                    ($0.closed, $0.followsParent) = (part.isClosed, part.followsParent)
                }
            }
        }
    }
}
