import CommandKit
import JSON
import PartiQL

/// One SELECT as every region answers it, item by item.
struct RegionComparison {
    /// What one region said.
    struct Voice {
        var region: String
        var items: [JSONValue] = []
        var elapsed: UInt64 = 0
        /// Only the first page was looked at.
        var hasMore = false
        /// Why there is no answer.
        var refusal: Endpoints.Refusal?
    }

    /// What the regions hold of one item, in their order.
    struct Row {
        /// The item's key, or its place where the SELECT does not tell keys.
        var name: String
        var key: JSONValue?
        /// As the regions answered; nil where the item was not among what they found.
        var versions: [JSONValue?]
        var standings: [Standing]
    }

    /// What a region holds of an item beside what it answered.
    enum Standing: Equatable {
        /// It did not say, or another version has come since.
        case unknown
        /// It never heard of the item.
        case absent
        case written(Origin)
        case deleted(Origin)
        /// The item is there, and was not in the answer: the WHERE leaves it out, or it is new.
        case unmatched(Origin)

        var origin: Origin? {
            switch self {
            case .unknown, .absent: nil
            case .written(let origin), .deleted(let origin), .unmatched(let origin): origin
            }
        }
    }

    private(set) var voices: [Voice]
    private(set) var rows: [Row] = []
    let lags: RegionLags
    let keys: [String]
    /// Whole items were asked for.
    private let showsAll: Bool

    /// Stamps are asked for item by item.
    private static let stampedMax = 20

    init(
        _ statement: String,
        _ endpoints: Endpoints,
        _ tables: inout TableBook
    ) throws(ClusterError) {
        let parsed = StatementInput.parsed(statement)
        let table = parsed?.table ?? ""
        if case .select(let selection)? = parsed {
            self.showsAll = selection.list == nil && selection.source.index == nil
        } else {
            self.showsAll = false
        }
        let regions = endpoints.regions
        self.keys = tables.keys(of: table, endpoints)
        let question: JSONValue = ["Statement": .string(Self.keyed(statement, self.keys))]
        let answers = try endpoints.ask(
            regions.map { .init(region: $0, operation: "ExecuteStatement", body: question) }
        )
        self.voices = zip(regions, answers).map { region, answer in
            switch answer {
            case .failure(let refusal): Voice(region: region, refusal: refusal)
            case .success(let answer):
                Voice(
                    region: region,
                    items: answer.json.list("Items"),
                    elapsed: answer.elapsed,
                    hasMore: answer.json["NextToken"] != nil
                )
            }
        }
        self.lags = RegionLags(of: table, endpoints.cluster)
        self.rows = self.joined()
        try self.findStandings(table, endpoints)
    }

    /// The same SELECT with the table's keys in its list: without them nobody could tell which
    /// items are the same.
    private static func keyed(_ text: String, _ keys: [String]) -> String {
        guard case .select(let selection)? = StatementInput.parsed(text),
            selection.list != nil
        else { return text }
        let missing = keys.filter { !selection.attributes.contains(Array($0.utf8)) }
        guard !missing.isEmpty else { return text }
        let names = missing.map(StatementText.quoted).joined(separator: ", ")
        let longer = "SELECT \(names), \(text.dropFirst("SELECT".count))"
        return StatementInput.parsed(longer) == nil ? text : longer
    }

    /// What all regions refuse alike, as they do what is wrong with the question.
    var refusal: Endpoints.Refusal? {
        let first = self.voices.first?.refusal
        guard let first, !first.name.isEmpty, !first.isUnknown else { return nil }
        return self.voices.allSatisfy { $0.refusal == first } ? first : nil
    }

    var isAnswered: Bool { self.voices.contains { $0.refusal == nil } }

    /// The items of all regions, each once, in the order of the first region that has them.
    private func joined() -> [Row] {
        var rows: [Row] = []
        var places: [[UInt8]: Int] = [:]
        for (region, voice) in self.voices.enumerated() {
            for (position, item) in voice.items.enumerated() {
                let key = self.key(of: item)
                let name = key.map(self.text) ?? "item \(position + 1)"
                // Two keys may look alike.
                let identity = key?.serialized() ?? Array(name.utf8)
                let place = places[identity] ?? rows.count
                if place == rows.count {
                    places[identity] = place
                    rows.append(
                        Row(
                            name: name,
                            key: key,
                            versions: self.voices.map { _ in nil },
                            standings: self.voices.map { _ in .unknown }
                        )
                    )
                }
                rows[place].versions[region] = item
            }
        }
        return rows
    }

    /// Nil when the item lacks a part of it.
    private func key(of item: JSONValue) -> JSONValue? {
        let members = self.keys.compactMap { name in item[name].map { JSONValue.Member(name, $0) } }
        return members.isEmpty || members.count < self.keys.count ? nil : .object(members)
    }

    private func text(_ key: JSONValue) -> String {
        (key.members ?? []).map { "\(ItemText.name($0.name)) \(ItemText.line($0.value, .plain))" }
            .joined(separator: ", ")
    }

    /// Whether a region said what it has of an item, or that it has none.
    func tells(_ region: Int, of row: Row) -> Bool {
        let voice = self.voices[region]
        return voice.refusal == nil && (row.versions[region] != nil || !voice.hasMore)
    }

    /// Whether all regions that tell hold the same.
    func isSame(_ row: Row) -> Bool {
        let heard = self.voices.indices.filter { self.tells($0, of: row) }
        return heard.allSatisfy { Self.areEqual(row.versions[$0], row.versions[heard[0]]) }
    }

    /// The region whose version wins, or has won; nil where a region did not say what it has.
    func newest(_ row: Row) -> Int? {
        let heard = self.voices.indices.filter { self.tells($0, of: row) }
        guard !heard.contains(where: { row.standings[$0] == .unknown }) else { return nil }
        return heard.max {
            (row.standings[$0].origin?.time ?? 0) < (row.standings[$1].origin?.time ?? 0)
        }
    }

    /// Whether a region holds the item without having answered with it.
    func isUnmatched(_ region: Int, _ row: Row) -> Bool {
        if case .unmatched = row.standings[region] { true } else { false }
    }

    /// Whether all regions of which that is known hold one and the same version.
    func isOneVersion(_ row: Row) -> Bool {
        let origins = row.standings.compactMap(\.origin)
        return origins.allSatisfy { $0 == origins[0] }
    }

    /// The members of items and of sets come in any order.
    static func areEqual(_ one: JSONValue?, _ other: JSONValue?) -> Bool {
        // As bytes: strings are equal to others that Unicode takes for the same.
        self.sorted(one)?.serialized() == self.sorted(other)?.serialized()
    }

    private static func sorted(_ value: JSONValue?) -> JSONValue? {
        switch value {
        case .object(let members)?:
            if members.count == 1, let set = members.first, ["SS", "NS", "BS"].contains(set.name),
                let elements = set.value.array
            {
                let texts = elements.compactMap(\.string).sorted(by: self.isBefore)
                return .object([.init(set.name, .array(texts.map { .string($0) }))])
            }
            return .object(
                members.sorted { self.isBefore($0.name, $1.name) }
                    .map { .init($0.name, self.sorted($0.value) ?? .null) }
            )
        case .array(let elements)?: return .array(elements.map { self.sorted($0) ?? .null })
        default: return value
        }
    }

    private static func isBefore(_ one: String, _ other: String) -> Bool {
        one.utf8.lexicographicallyPrecedes(other.utf8)
    }

    // MARK: Stamps

    /// Asks every region when and where its version of an item was written.
    private mutating func findStandings(
        _ table: String,
        _ endpoints: Endpoints
    ) throws(ClusterError) {
        let differing = self.rows.indices.filter { !self.isSame(self.rows[$0]) }
        let wanted = (differing + self.rows.indices.filter { !differing.contains($0) })
            .prefix(Self.stampedMax)
        var questions: [Endpoints.Question] = []
        var places: [(row: Int, region: Int)] = []
        for row in wanted {
            guard let key = self.rows[row].key else { continue }
            for region in self.voices.indices where self.voices[region].refusal == nil {
                questions.append(
                    .init(
                        region: self.voices[region].region,
                        operation: "GetItem",
                        body: ["TableName": .string(table), "Key": key],
                        tellsStamp: true
                    )
                )
                places.append((row, region))
            }
        }
        for (place, answer) in zip(places, try endpoints.ask(questions)) {
            guard case .success(let found) = answer else { continue }
            self.rows[place.row].standings[place.region] = self.standing(
                self.rows[place.row].versions[place.region],
                found.json["Item"],
                endpoints.origin(ofStamp: found.stamp)
            )
        }
    }

    /// What a region has of an item, by what it answered and what it holds a moment later.
    private func standing(
        _ shown: JSONValue?,
        _ held: JSONValue?,
        _ origin: Origin?
    ) -> Standing {
        switch (shown, held, origin) {
        case (nil, nil, nil): return .absent
        case (nil, nil, let origin?): return .deleted(origin)
        case (nil, .some, let origin?): return .unmatched(origin)
        case (let shown?, let held?, let origin?):
            let isSame =
                self.showsAll
                ? Self.areEqual(shown, held)
                : (shown.members ?? []).allSatisfy { Self.areEqual($0.value, held[$0.name]) }
            return isSame ? .written(origin) : .unknown
        default: return .unknown
        }
    }
}
