public import DynamoAPI
public import Primitives

/// Lists streams and resolves stream ARNs.
extension ControlPlane {
    func newStream(_ view: StreamViewType, of table: String) -> StreamDescription {
        self.catalog.newStream(view, of: table, at: self.wall)
    }

    /// A page of `ListStreams`, by table and age.
    func listStreams(_ request: ListStreamsRequest) -> OperationResponse {
        var streams: [StreamSummary] = []
        for record in self.catalog.deletedTables + self.catalog.tables
        where request.table == nil || record.name == request.table {
            for stream in record.readableStreams(
                at: self.unskewed,
                retention: self.reconciler.streamRetention
            ) {
                streams.append(record.summary(ofStream: stream.enabledAt, in: self.regionName))
            }
        }
        streams.sort { ($0.table, $0.enabledAt) < ($1.table, $1.enabledAt) }
        if let after = request.after {
            let last = (after.table, after.streamLabel ?? "")
            streams.removeAll { ($0.table, $0.label) <= last }
        }
        let page = Array(streams.prefix(request.limit))
        return .stream(.streams(page, last: page.count < streams.count ? page.last : nil))
    }
}

extension Catalog {
    /// Returns a new stream whose millisecond label follows all earlier labels for this table name.
    func newStream(_ view: StreamViewType, of table: String, at wall: WallTime) -> StreamDescription
    {
        let former = self.liveOrDeletedTables(named: table).flatMap(\.allStreams)
        let last = former.map { $0.enabledAt.nanoseconds / 1_000_000 }.max() ?? 0
        let milliseconds = max(wall.nanoseconds / 1_000_000, last + 1)
        return StreamDescription(
            view: view,
            enabledAt: WallTime(nanoseconds: milliseconds * 1_000_000)
        )
    }
}

extension TableRecord {
    /// All known streams of the table, with the enabled one last.
    public var allStreams: [StreamDescription] {
        self.options.formerStreams.map(\.stream) + (self.settings.stream.map { [$0] } ?? [])
    }

    /// Returns the readable streams: those disabled within `retention`, then the enabled one.
    public func readableStreams(at now: WallTime, retention: Nanoseconds) -> [StreamDescription] {
        // Hide shards that exist only for a Kinesis export.
        let former = self.disabledStreams(at: now, retention: retention).filter {
            $0.enabledAt != self.exportsSince
        }
        return former + (self.settings.stream.map { [$0] } ?? [])
    }

    /// Returns the disabled streams that are still retained.
    func disabledStreams(at now: WallTime, retention: Nanoseconds) -> [StreamDescription] {
        self.options.formerStreams.filter { stream in
            now.nanoseconds - min(now.nanoseconds, stream.disabledAt.nanoseconds) < retention
        }.map(\.stream)
    }

    public func summary(ofStream enabledAt: WallTime, in region: String) -> StreamSummary {
        StreamSummary(region: region, table: self.name, enabledAt: enabledAt)
    }

    /// Returns the readable stream that an ARN names.
    public func findStream(
        _ name: DynamoResourceARN,
        at now: WallTime,
        retention: Nanoseconds
    ) -> StreamDescription? {
        self.readableStreams(at: now, retention: retention).first {
            TimestampFormat.formatStreamLabel($0.enabledAt) == name.streamLabel
        }
    }
}
