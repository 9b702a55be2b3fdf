import Primitives
import YAML

/// The network as written: directed links between regions by rank, and the delay between zones.
struct ParsedNetwork {
    var links: [[LinkSettings]]
    var zoneLatency: Nanoseconds = 0

    init(regionCount: Int) {
        let row = [LinkSettings](repeating: .instant, count: regionCount)
        self.links = [[LinkSettings]](repeating: row, count: regionCount)
    }

    /// Changes every link between two different regions.
    mutating func updateAllLinks(_ change: (inout LinkSettings) -> Void) {
        for source in self.links.indices {
            for target in self.links.indices where source != target {
                change(&self.links[source][target])
            }
        }
    }
}

/// Where the delays between regions come from before single pairs are overridden.
private enum RegionLatencySource {
    case aws
    case none
    case uniform(Nanoseconds)
    /// Only from `round-trip`, which must then name every pair.
    case matrix
}

extension TopologyReader {
    static let networkKeys = [
        "latency", "round-trip", "zones", "jitter", "loss", "bandwidth", "links",
    ]
    private static let linkKeys = ["from", "to", "latency", "jitter", "loss", "bandwidth"]

    /// Reads the key `network`.
    mutating func readNetwork(_ node: YAMLNode?) {
        self.network = ParsedNetwork(regionCount: self.regions.count)
        guard let node else { return self.applyMeasuredLatencies() }
        guard let fields = self.readFields(node, of: "network", known: Self.networkKeys) else {
            return
        }
        let matrix = fields["round-trip"]
        switch self.readLatencySource(fields["latency"], hasMatrix: matrix != nil) {
        case .aws: self.applyMeasuredLatencies(except: Self.regionPairs(in: matrix))
        case .uniform(let latency): self.network.updateAllLinks { $0.latency = latency }
        case .none: break
        case .matrix:
            let pairs = Self.regionPairs(in: matrix)
            for (index, from) in self.regions.enumerated() {
                for to in self.regions[(index + 1)...] where !pairs.contains([from.name, to.name]) {
                    self.reportMissingRoundTrip(from: from, to: to, line: matrix?.line)
                }
            }
        }
        if let matrix { self.applyRoundTripMatrix(matrix) }
        self.network.zoneLatency = self.readDuration(fields["zones"], of: "zones") ?? 0
        let common = self.readLinkOverrides(fields, of: "")
        self.network.updateAllLinks { common.apply(to: &$0) }
        if let links = fields["links"] { self.applyLinkOverrides(links) }
    }

    // MARK: Delays between regions

    private mutating func readLatencySource(_ node: YAMLNode?, hasMatrix: Bool)
        -> RegionLatencySource
    {
        guard let node else { return hasMatrix ? .matrix : .aws }
        let allowed = "aws (measured round trips), none, or a one-way delay such as 35ms"
        guard let text = self.readString(node, of: "latency", allowed: allowed) else {
            return .none
        }
        if text == "aws" { return .aws }
        if text == "none" { return .none }
        guard text.utf8.first.map({ $0 >= 0x30 && $0 <= 0x39 }) == true else {
            let hint = self.suggestionSuffix(for: text, among: ["aws", "none"], otherwise: "")
            self.reportError(
                line: node.line,
                "latency is \(Self.quoted(text)); expected \(allowed)\(hint)"
            )
            return .none
        }
        return self.readDuration(node, of: "latency").map { .uniform($0) } ?? .none
    }

    /// Sets each direction's latency to half of the measured round trip.
    ///
    /// A region without measurements is an error unless `round-trip` lists all its pairs.
    private mutating func applyMeasuredLatencies(except pairs: Set<[String]> = []) {
        // Parsing the measurements would only delay the start of a single region.
        guard self.regions.count > 1 else { return }
        for region in self.regions where !RegionLatencies.regions.contains(region.name) {
            let others = self.regions.filter { $0.name != region.name }
            guard let other = others.first(where: { !pairs.contains([region.name, $0.name]) })
            else { continue }
            let hint = self.suggestionSuffix(
                for: region.name,
                among: RegionLatencies.regions,
                otherwise: ""
            )
            self.reportError(
                line: region.line,
                "no round trip from '\(region.name)' to '\(other.name)' is known (latency: aws); "
                    + "use AWS region names, or under network set 'round-trip' for each such "
                    + "pair or a different 'latency'\(hint)"
            )
        }
        for (source, from) in self.regions.enumerated() {
            for (target, to) in self.regions.enumerated() where source != target {
                guard let roundTrip = RegionLatencies.roundTripTime(from: from.name, to: to.name)
                else { continue }
                self.network.links[source][target].latency = roundTrip / 2
            }
        }
    }

    /// Every pair that a round-trip matrix names, both ways round.
    private static func regionPairs(in matrix: YAMLNode?) -> Set<[String]> {
        guard let matrix, case .mapping(let rows) = matrix.content else { return [] }
        var pairs: Set<[String]> = []
        for row in rows {
            guard case .mapping(let cells) = row.value.content else { continue }
            for cell in cells { pairs.formUnion([[row.key, cell.key], [cell.key, row.key]]) }
        }
        return pairs
    }

    private mutating func reportMissingRoundTrip(from: ParsedRegion, to: ParsedRegion, line: Int?) {
        self.reportError(
            line: line,
            "round-trip lacks \(from.name) to \(to.name); list every pair, or set 'latency' as "
                + "the default"
        )
    }

    private mutating func applyRoundTripMatrix(_ matrix: YAMLNode) {
        let context = " under round-trip"
        guard let rows = self.readEntries(matrix, of: "round-trip", under: context) else { return }
        var lines: [[Int]: Int] = [:]
        for row in rows {
            let source = self.regionIndex(row.key, line: row.line, context: context)
            guard
                let cells = self.readEntries(
                    row.value,
                    of: "'\(row.key)'\(context)",
                    under: context
                )
            else { continue }
            for cell in cells {
                let target = self.regionIndex(cell.key, line: cell.line, context: context)
                let name = "round-trip \(row.key) to \(cell.key)"
                let value = self.readDuration(
                    cell.value,
                    of: name,
                    max: TopologyLimits.roundTripMax
                )
                guard let source, let target else { continue }
                guard source != target else {
                    self.reportError(
                        line: cell.line,
                        "\(name) connects a region to itself; expected two different regions"
                    )
                    continue
                }
                if let first = lines[[min(source, target), max(source, target)]] {
                    self.reportError(
                        line: cell.line,
                        "duplicate \(name), first on line \(first); a round trip covers both "
                            + "directions (use 'links' for one direction)"
                    )
                    continue
                }
                lines[[min(source, target), max(source, target)]] = cell.line
                self.network.links[source][target].latency = (value ?? 0) / 2
                self.network.links[target][source].latency = (value ?? 0) / 2
            }
        }
    }

    private mutating func regionIndex(_ name: String, line: Int, context: String) -> Int? {
        if let index = self.regions.firstIndex(where: { $0.name == name }) { return index }
        guard self.hasAllRegions else { return nil }
        let hint = self.suggestRegionOrNode(for: name)
        self.reportError(line: line, "unknown region \(Self.quoted(name))\(context)\(hint)")
        return nil
    }

    // MARK: Jitter, loss, bandwidth

    /// Overrides for a link's settings; nil keeps the current value.
    private struct LinkOverrides {
        var latency: Nanoseconds?
        var jitter: Nanoseconds?
        var lossPerMillion: UInt32?
        var bandwidth: UInt64?

        func apply(to link: inout LinkSettings) {
            if let latency = self.latency { link.latency = latency }
            if let jitter = self.jitter { link.jitter = jitter }
            if let loss = self.lossPerMillion { link.lossPerMillion = loss }
            if let bandwidth = self.bandwidth { link.bandwidth = bandwidth }
        }
    }

    private mutating func readLinkOverrides(_ fields: YAMLFields, of link: String) -> LinkOverrides
    {
        var quality = LinkOverrides()
        quality.jitter = self.readDuration(fields["jitter"], of: "jitter" + link)
        let lossMax = TopologyLimits.lossPerMillionMax
        quality.lossPerMillion = self.readQuantity(
            fields["loss"],
            of: "loss" + link,
            kind: .ratio,
            in: 0...lossMax,
            rangeText: "0% to \(UnitValueParser.format(partsPerMillion: lossMax))",
            parse: UnitValueParser.parsePartsPerMillion
        )
        let range = TopologyLimits.bandwidthRange
        let low = UnitValueParser.format(bandwidth: range.lowerBound)
        let high = UnitValueParser.format(bandwidth: range.upperBound)
        quality.bandwidth = self.readQuantity(
            fields["bandwidth"],
            of: "bandwidth" + link,
            kind: .bandwidth,
            in: range,
            rangeText: "\(low) to \(high)",
            parse: UnitValueParser.parseBandwidth
        )
        return quality
    }

    private mutating func applyLinkOverrides(_ node: YAMLNode) {
        guard case .sequence(let items) = node.content else {
            self.reportError(
                line: node.line,
                "links is \(Self.describeNode(node)); expected a list such as "
                    + "[{from: us-east-1, to: eu-west-1, loss: 1%}]"
            )
            return
        }
        var lines: [[Int]: Int] = [:]
        for item in items {
            guard let fields = self.readFields(item, of: "a link", known: Self.linkKeys) else {
                continue
            }
            let source = self.readLinkEndpoint("from", in: fields, of: item)
            let target = self.readLinkEndpoint("to", in: fields, of: item)
            var quality = self.readLinkOverrides(fields, of: " of a link")
            quality.latency = self.readDuration(fields["latency"], of: "latency of a link")
            if !fields.entries.contains(where: { $0.key != "from" && $0.key != "to" }) {
                self.reportError(
                    line: item.line,
                    "a link that changes nothing; set at least one of latency, jitter, loss, "
                        + "bandwidth"
                )
            }
            guard let source, let target else { continue }
            guard source != target else {
                self.reportError(
                    line: item.line,
                    "a link from a region to itself; expected two different regions"
                )
                continue
            }
            if let first = lines[[source, target]] {
                let pair = "\(self.regions[source].name) to \(self.regions[target].name)"
                self.reportError(
                    line: item.line,
                    "duplicate link \(pair), first on line \(first)"
                )
                continue
            }
            lines[[source, target]] = item.line
            quality.apply(to: &self.network.links[source][target])
        }
    }

    private mutating func readLinkEndpoint(_ key: String, in fields: YAMLFields, of link: YAMLNode)
        -> Int?
    {
        guard let node = fields[key] else {
            self.reportError(
                line: link.line,
                "a link without '\(key)'; expected a region of this file"
            )
            return nil
        }
        let name = self.readString(node, of: "'\(key)' of a link", allowed: "a region of this file")
        guard let name else { return nil }
        return self.regionIndex(name, line: node.line, context: " in a link")
    }
}
