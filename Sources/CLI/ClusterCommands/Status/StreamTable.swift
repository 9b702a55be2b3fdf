public import CommandKit
public import JSON

/// `atoll streams` for people.
public struct StreamTable {
    let json: JSONValue
    let style: TextStyle

    public init(_ json: JSONValue, _ style: TextStyle) {
        self.json = json
        self.style = style
    }

    public var text: String {
        let streams = self.json.list("streams")
        let silent = self.json.texts("silent").map {
            self.style.yellow("no node in \($0) responds") + ": its streams are not shown\n"
        }.joined()
        guard !streams.isEmpty else { return "no streams found\n" + silent }
        var table = ReportTable(
            headings: [
                "table", "region", "stream", "view", "status", "open shards", "kept since", "bytes",
                "max bytes", "limited by",
            ],
            conceding: [
                .drop("view"), .drop("max bytes"), .drop("stream"), .shorten("table", to: 10),
            ]
        )
        for stream in streams { table.row(Self.row(stream)) }
        return table.rendered(self.style) + silent
    }

    private static func row(_ stream: JSONValue) -> [TableCell] {
        // What a partition without a leader has nobody knows.
        let isWhole = stream["status"]?.string != nil
        let least = isWhole ? "" : "≥ "
        let status = stream["status"]?.string ?? "?"
        let isDeleted = stream["deleted"]?.bool == true
        return [
            .plain(stream["table"]?.string ?? ""), .plain(stream["region"]?.string ?? ""),
            .plain(stream["stream"]?.string ?? ""), .plain(stream["view"]?.string ?? ""),
            isWhole ? .plain(status + (isDeleted ? ", table deleted" : "")) : .warning(status),
            .number(least + (stream["openShards"]?.numberText ?? "?")),
            .plain(stream["keptSinceNs"]?.uint64.map { TimeText.moment($0) } ?? "–"),
            .number(least + Figures.bytes(stream["bytes"]?.uint64 ?? 0)),
            // What has ended leaves the rest of the room to others.
            .number(
                status == "DISABLED"
                    ? "–" : least + Figures.bytes(stream["bytesMax"]?.uint64 ?? 0)
            ),
            stream["limit"]?.string == "size"
                ? .warning("size") : .plain(stream["limit"]?.string ?? "?"),
        ]
    }

    /// One line for `atoll status` about streams that lose changes before their time.
    static func shortened(_ streams: [JSONValue], _ style: TextStyle) -> String {
        guard !streams.isEmpty else { return "" }
        let names = streams.map { stream in
            let since = stream["keptSinceNs"]?.uint64.map { " since \(TimeText.moment($0))" } ?? ""
            return "\(stream["table"]?.string ?? "?") in \(stream["region"]?.string ?? "?")\(since)"
        }
        return style.yellow("stream-limit is trimming records before stream-retention expires")
            + ": records remain for \(NameList.text(names, max: 4))\n"
    }
}
