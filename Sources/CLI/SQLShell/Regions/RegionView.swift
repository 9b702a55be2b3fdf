import CommandKit
import JSON

/// The regions' answers side by side.
struct RegionView {
    let comparison: RegionComparison
    let style: TextStyle

    private static let sameShownMax = 50
    private static let differingShownMax = 10
    /// Characters that stay before those that differ.
    private static let contextLength = 8
    private static let mark = "≠ "

    var text: String {
        let differing = self.comparison.rows.filter { !self.comparison.isSame($0) }
        // One item is shown from all sides; of several only those in which regions differ.
        let shown =
            self.comparison.rows.count == 1
            ? self.comparison.rows : Array(differing.prefix(self.shownMax))
        return (shown.isEmpty ? self.same : shown.map(self.block).joined())
            + self.voices + self.summary(differing.count)
    }

    /// On a screen; a file takes all.
    private var shownMax: Int { self.style.width == nil ? .max : Self.differingShownMax }

    /// What all say, once.
    private var same: String {
        let items = self.comparison.voices.first { $0.refusal == nil }?.items ?? []
        guard !items.isEmpty else { return "" }
        let table = ItemTable(
            items: Array(items.prefix(Self.sameShownMax)),
            keys: self.comparison.keys
        )
        let rest = items.count - Self.sameShownMax
        return table.text(self.style) + (rest > 0 ? "and \(rest) more\n" : "") + "\n"
    }

    // MARK: Items

    private func block(_ row: RegionComparison.Row) -> String {
        var table = ReportTable(headings: [row.name] + self.comparison.voices.map(\.region))
        // The version that wins is the one that the others are held against.
        let newest = self.comparison.isSame(row) ? nil : self.comparison.newest(row)
        for name in self.names(of: row) {
            table.row([.plain(ItemText.name(name))] + self.values(name, of: row, newest))
        }
        let cells = self.comparison.voices.indices.map { self.standing(row, $0, newest) }
        table.row([.dim("written")] + cells.map(\.time))
        table.row([.dim("in")] + cells.map(\.place))
        return table.rendered(self.style) + "\n"
    }

    /// What each region has in an attribute; marked where it is not what the newest version has.
    private func values(
        _ name: String,
        of row: RegionComparison.Row,
        _ newest: Int?
    ) -> [TableCell] {
        let texts = row.versions.map { version in
            version?[name].map { ItemText.line($0, self.style) } ?? "–"
        }
        let isSame = row.versions.allSatisfy {
            RegionComparison.areEqual($0?[name], row.versions[0]?[name])
        }
        // On a narrow screen long texts would be cut before they differ.
        let present = texts.indices.filter { row.versions[$0]?[name] != nil }.map { texts[$0] }
        let skipped = isSame || self.style.width == nil ? 0 : Self.beginning(of: present)
        return texts.indices.map { region in
            guard self.comparison.voices[region].refusal == nil else { return .dim("?") }
            let isCut = skipped > 0 && row.versions[region]?[name] != nil
            let text = isCut ? "…" + texts[region].dropFirst(skipped) : texts[region]
            // Of a version that is not in the answer no values are known.
            guard let newest, row.versions[region] != nil,
                !self.comparison.isUnmatched(newest, row),
                !RegionComparison.areEqual(row.versions[region]?[name], row.versions[newest]?[name])
            else { return .plain(text) }
            return .warning(Self.mark + text)
        }
    }

    /// The characters that texts have in common and can do without.
    private static func beginning(of texts: [String]) -> Int {
        guard texts.count > 1 else { return 0 }
        let common = texts.dropFirst().reduce(texts[0].count) { count, text in
            min(count, zip(texts[0], text).prefix { $0.0 == $0.1 }.count)
        }
        return common > 2 * Self.contextLength ? common - Self.contextLength : 0
    }

    /// The attributes of any version that are no keys.
    private func names(of row: RegionComparison.Row) -> [String] {
        var names: [String] = []
        for version in row.versions {
            for member in version?.members ?? []
            where !names.contains(member.name) && !self.comparison.keys.contains(member.name) {
                names.append(member.name)
            }
        }
        return names
    }

    private func standing(
        _ row: RegionComparison.Row,
        _ region: Int,
        _ newest: Int?
    ) -> (time: TableCell, place: TableCell) {
        guard self.comparison.voices[region].refusal == nil else { return (.dim("?"), .dim("?")) }
        guard self.comparison.tells(region, of: row) else {
            return (.dim("not on the first page"), .plain(""))
        }
        let standing = row.standings[region]
        let time = standing.origin.map { TimeText.moment($0.time) } ?? ""
        let text =
            switch standing {
            case .unknown: row.versions[region] == nil ? "no item" : "unknown"
            case .absent: "no item yet"
            case .written: time
            case .deleted: "deleted \(time)"
            case .unmatched: "\(time), not in the result"
            }
        let isBehind = newest.map { standing.origin != row.standings[$0].origin } ?? false
        let place = ItemText.name(standing.origin?.region ?? "")
        return isBehind ? (.warning(Self.mark + text), .warning(place)) : (.dim(text), .dim(place))
    }

    // MARK: Regions

    private var voices: String {
        var table = ReportTable(headings: ["region", "items", "latency", "behind"])
        for voice in self.comparison.voices {
            if let refusal = voice.refusal {
                let hasTable = refusal.name != "ResourceNotFoundException"
                table.row([
                    .plain(voice.region), .number("?"),
                    .bad(hasTable ? refusal.message : "has no such table"),
                ])
                continue
            }
            table.row([
                .plain(voice.region),
                .number("\(voice.items.count)\(voice.hasMore ? "+" : "")"),
                .number(Figures.duration(voice.elapsed)),
                .plain(self.comparison.lags.text(of: voice.region)),
            ])
        }
        return table.rendered(self.style)
    }

    private func summary(_ differing: Int) -> String {
        let heard = self.comparison.voices.filter { $0.refusal == nil }
        let all = self.comparison.voices.count
        let page = heard.contains(where: \.hasMore) ? " on the first page" : ""
        guard heard.count > 1 else {
            let text =
                heard.first.map { "only \($0.region) returned a result" }
                ?? "no region returned a result"
            return self.style.red(text) + "\n"
        }
        let who =
            heard.count == all
            ? "all \(all) regions" : "the \(heard.count) of \(all) regions that responded"
        guard differing > 0 else {
            let isOneVersion = self.comparison.rows.allSatisfy(self.comparison.isOneVersion)
            let more = isOneVersion ? "" : ", but their item versions differ"
            return self.style.green("\(who) agree\(page)\(more)") + "\n"
        }
        let count = self.comparison.rows.count
        let verb = differing == 1 ? "differs" : "differ"
        let what = "\(differing) of \(Figures.count(count, "item"))\(page) \(verb)"
        let more =
            differing > self.shownMax
            ? "; the first \(self.shownMax) are shown, \\json shows all" : ""
        return self.style.yellow(what + more) + "\n"
    }

    // MARK: Programs

    /// One object: what each region said, and the keys that differ.
    var json: String {
        let regions = self.comparison.voices.map { voice -> JSONValue in
            [
                "region": .string(voice.region),
                "items": voice.refusal == nil ? .array(voice.items.map(ItemText.plain)) : .null,
                "isWhole": .bool(voice.refusal == nil && !voice.hasMore),
                "error": voice.refusal.map { .string($0.message) } ?? .null,
            ]
        }
        let differing = self.comparison.rows.filter { !self.comparison.isSame($0) }
        let value: JSONValue = [
            "regions": .array(regions), "differing": .array(differing.map(self.json)),
        ]
        return ItemText.lines(plain: [value])
    }

    /// An item as each region has it, with the stamp by which the newest wins.
    private func json(_ row: RegionComparison.Row) -> JSONValue {
        let versions = self.comparison.voices.indices.map { region -> JSONValue in
            let origin = row.standings[region].origin
            return [
                "region": .string(self.comparison.voices[region].region),
                "item": row.versions[region].map(ItemText.plain) ?? .null,
                "written": origin.map { .string(TimeText.moment($0.time)) } ?? .null,
                "in": origin.map { .string($0.region) } ?? .null,
            ]
        }
        let newest = self.comparison.newest(row).map { self.comparison.voices[$0].region }
        return [
            "key": row.key.map(ItemText.plain) ?? .string(row.name), "versions": .array(versions),
            "newest": newest.map { .string($0) } ?? .null,
        ]
    }
}
