public import DynamoAPI
public import Primitives

/// Which streams there are, and which one a request means.
extension ControlPlane {
    func newStream(_ view: StreamView, of table: String) -> StreamDescription {
        self.catalog.newStream(view, of: table, at: self.wall)
    }

    /// A page of `ListStreams`, by table and age.
    func streams(_ request: ListStreamsRequest) -> OperationResponse {
        var streams: [StreamSummary] = []
        for record in self.catalog.sealedTables + self.catalog.tables
        where request.table == nil || record.name == request.table {
            for stream in record.streams(at: self.wall, keptFor: self.rounds.streamsKeptFor) {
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
    /// A stream that begins now; its label counts milliseconds, and follows those of all streams
    /// that tables of the name had here.
    func newStream(_ view: StreamView, of table: String, at wall: WallTime) -> StreamDescription {
        let former = self.streamedTables(named: table).flatMap(\.everyStream)
        let last = former.map { $0.enabledAt.nanoseconds / 1_000_000 }.max() ?? 0
        let milliseconds = max(wall.nanoseconds / 1_000_000, last + 1)
        return StreamDescription(
            view: view,
            enabledAt: WallTime(nanoseconds: milliseconds * 1_000_000)
        )
    }
}

extension TableRecord {
    /// All that this table is known to have had, the one that is on at the end.
    public var everyStream: [StreamDescription] {
        self.options.formerStreams.map(\.stream) + (self.settings.stream.map { [$0] } ?? [])
    }

    /// All that can be read at a time, the one that is on at the end; others for so long after they
    /// were switched off.
    public func streams(at now: WallTime, keptFor: Nanoseconds) -> [StreamDescription] {
        // What is kept for an export alone is no stream to clients.
        let former = self.formerStreams(at: now, keptFor: keptFor).filter {
            $0.enabledAt != self.exportsSince
        }
        return former + (self.settings.stream.map { [$0] } ?? [])
    }

    /// Those that have ended, and whose changes are still kept.
    func formerStreams(at now: WallTime, keptFor: Nanoseconds) -> [StreamDescription] {
        self.options.formerStreams.filter { stream in
            now.nanoseconds - min(now.nanoseconds, stream.disabledAt.nanoseconds) < keptFor
        }.map(\.stream)
    }

    public func summary(ofStream enabledAt: WallTime, in region: String) -> StreamSummary {
        StreamSummary(region: region, table: self.name, enabledAt: enabledAt)
    }

    /// The stream that a request means.
    public func stream(
        _ name: ResourceName,
        at now: WallTime,
        keptFor: Nanoseconds
    ) -> StreamDescription? {
        self.streams(at: now, keptFor: keptFor).first {
            Timestamp.label($0.enabledAt) == name.streamLabel
        }
    }
}
