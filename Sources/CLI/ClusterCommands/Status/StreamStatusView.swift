public import CommandKit
public import ControlAPI

/// Renders the output of `atoll streams`.
public struct StreamStatusView {
    let report: SupervisorAPI.StreamList
    let style: TextStyle

    public init(_ report: SupervisorAPI.StreamList, _ style: TextStyle) {
        self.report = report
        self.style = style
    }

    public var text: String {
        let streams = self.report.streams
        let silent = self.report.silent.map {
            self.style.yellow("no node in \($0) responds") + ": its streams are not shown\n"
        }.joined()
        guard !streams.isEmpty else { return "no streams found\n" + silent }
        var table = ReportTable(
            headings: [
                "table", "region", "stream", "view", "status", "open shards", "kept since", "bytes",
                "max bytes", "limited by",
            ],
            shrinking: [
                .drop("view"), .drop("max bytes"), .drop("stream"), .shorten("table", to: 10),
            ]
        )
        for stream in streams { table.addRow(Self.makeStreamRow(stream)) }
        return table.rendered(self.style) + silent
    }

    private static func makeStreamRow(_ stream: SupervisorAPI.Stream) -> [TableCell] {
        // A leaderless partition's counts are unknown, so the sums are lower bounds.
        let isComplete = stream.status != nil
        let least = isComplete ? "" : "≥ "
        let status = stream.status ?? "?"
        let isDeleted = stream.deleted
        return [
            .plain(stream.table), .plain(stream.region),
            .plain(stream.stream), .plain(stream.view),
            isComplete ? .plain(status + (isDeleted ? ", table deleted" : "")) : .warning(status),
            .number(least + stream.openShards.description),
            .plain(stream.keptSinceNs.map { LocalTimeFormat.localTime($0) } ?? "–"),
            .number(least + DisplayFormat.bytes(stream.bytes)),
            // A disabled stream releases its unused space to other streams.
            .number(
                status == "DISABLED"
                    ? "–" : least + DisplayFormat.bytes(stream.bytesMax)
            ),
            stream.limit == "size"
                ? .warning("size") : .plain(stream.limit ?? "?"),
        ]
    }

    /// Returns the line for `atoll status` about streams that are trimmed early.
    static func renderEarlyTrimWarning(_ streams: [SupervisorAPI.Stream], style: TextStyle)
        -> String
    {
        guard !streams.isEmpty else { return "" }
        let names = streams.map { stream in
            let since = stream.keptSinceNs.map { " since \(LocalTimeFormat.localTime($0))" } ?? ""
            return "\(stream.table) in \(stream.region)\(since)"
        }
        return style.yellow("stream-limit is trimming records before stream-retention expires")
            + ": records remain for \(NameListFormatter.format(names, max: 4))\n"
    }
}
