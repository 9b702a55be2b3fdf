import Primitives
import YAML

/// Validates names, which are used in port labels, directories and command-line arguments.
enum TopologyNameValidator {
    /// Lower-case letters, digits and hyphens, beginning with a letter and not ending in a hyphen.
    static func isValidName(_ text: String, bytesMax: Int) -> Bool {
        let bytes = Array(text.utf8)
        guard let first = bytes.first, let last = bytes.last, bytes.count <= bytesMax else {
            return false
        }
        let isLetter = { (byte: UInt8) in byte >= UInt8(ascii: "a") && byte <= UInt8(ascii: "z") }
        let isDigit = { (byte: UInt8) in byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") }
        let hyphen = UInt8(ascii: "-")
        guard isLetter(first), last != hyphen else { return false }
        return bytes.allSatisfy { isLetter($0) || isDigit($0) || $0 == hyphen }
    }

    /// Lower-case letters only, so that `a2` can be the second node of zone `a` and nothing else.
    static func isValidZone(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.count <= TopologyLimits.zoneNameBytesMax
            && text.utf8.allSatisfy { $0 >= UInt8(ascii: "a") && $0 <= UInt8(ascii: "z") }
    }
}

/// A region as written, before ids and ports are known.
struct ParsedRegion {
    var name: String
    var line: Int
    var zones: [String]
    var nodeCount: Int
    var namesZones = false
    var dax: DaxSettings?

    static let zonesDefault = ["a", "b", "c"]
    static let nodesDefault = 3

    /// Assigns nodes to zones round-robin.
    func zone(ofNode index: Int) -> String { self.zones[index % self.zones.count] }

    var nodeNames: [String] { (0..<self.nodeCount).map(self.nodeName) }

    func nodeName(_ index: Int) -> String {
        let round = index / self.zones.count
        return "\(self.name)-\(self.zone(ofNode: index))" + (round == 0 ? "" : "\(round + 1)")
    }
}

extension TopologyReader {
    static let regionKeys = ["name", "zones", "nodes", "dax"]
    static let clockKeys = ["offset", "drift"]
    private static let regionsForm = "a list of regions, each a name or a mapping with 'name'"
    private static let nameForm = "lower-case letters, digits and hyphens, beginning with a letter"

    // MARK: Regions

    mutating func readRegions(_ node: YAMLNode?, line: Int) -> [ParsedRegion] {
        guard let node else {
            self.reportError(line: line, "no regions; expected \(Self.regionsForm)")
            return []
        }
        guard case .sequence(let items) = node.content, !items.isEmpty else {
            let found = node.content == .sequence([]) ? "an empty list" : Self.describeNode(node)
            self.reportError(line: node.line, "regions is \(found); expected \(Self.regionsForm)")
            return []
        }
        var regions: [ParsedRegion] = []
        let max = TopologyLimits.regionsMax
        if items.count > max {
            self.reportError(line: node.line, "\(items.count) regions; expected at most \(max)")
        }
        for item in items.prefix(max) {
            guard let region = self.readRegion(item) else { continue }
            if let first = regions.first(where: { $0.name == region.name }) {
                self.reportError(
                    line: region.line,
                    "duplicate region '\(region.name)', first on line \(first.line)"
                )
            } else {
                regions.append(region)
            }
        }
        self.checkNodeCount(regions, line: node.line)
        self.checkNameCollisions(regions)
        return regions
    }

    private mutating func readRegion(_ node: YAMLNode) -> ParsedRegion? {
        if case .scalar = node.content {
            guard let name = self.readRegionName(node) else { return nil }
            return ParsedRegion(
                name: name,
                line: node.line,
                zones: ParsedRegion.zonesDefault,
                nodeCount: ParsedRegion.nodesDefault,
                dax: self.commonDax
            )
        }
        guard let fields = self.readFields(node, of: "a region", known: Self.regionKeys) else {
            return nil
        }
        guard let nameNode = fields["name"] else {
            self.reportError(line: node.line, "a region without 'name'; expected \(Self.nameForm)")
            return nil
        }
        let name = self.readRegionName(nameNode)
        let label = name ?? "the region"
        let count = self.readInteger(
            fields["nodes"],
            of: "nodes of \(label)",
            in: 1...TopologyLimits.nodesPerRegionMax
        )
        var zones: [String]?
        if let node = fields["zones"] { zones = self.readZones(node, of: label) }
        let nodeCount = count ?? zones?.count ?? ParsedRegion.nodesDefault
        if let zones, let node = fields["zones"], let empty = zones.dropFirst(nodeCount).first {
            self.reportError(
                line: node.line,
                "zone '\(empty)' of \(label) gets no node, as the region has \(nodeCount); "
                    + "expected at most as many zones as nodes"
            )
        }
        let dax = self.readDaxSettings(fields["dax"], overriding: self.commonDax)
        guard let name else { return nil }
        return ParsedRegion(
            name: name,
            line: nameNode.line,
            zones: zones ?? Array(ParsedRegion.zonesDefault.prefix(nodeCount)),
            nodeCount: nodeCount,
            namesZones: zones != nil,
            dax: dax
        )
    }

    private mutating func readRegionName(_ node: YAMLNode) -> String? {
        let max = TopologyLimits.regionNameBytesMax
        let allowed = "a name of \(Self.nameForm), at most \(max) bytes"
        return self.parseScalar(node, of: "a region's name", allowed: allowed) {
            TopologyNameValidator.isValidName($0, bytesMax: max) ? $0 : nil
        }
    }

    private mutating func readZones(_ node: YAMLNode, of region: String) -> [String]? {
        let max = TopologyLimits.zonesPerRegionMax
        let allowed =
            "a list of 1 to \(max) names of at most \(TopologyLimits.zoneNameBytesMax) "
            + "lower-case letters, such as [a, b, c]"
        let name = "zones of \(region)"
        guard case .sequence(let items) = node.content, !items.isEmpty, items.count <= max else {
            let found: String
            if case .sequence(let items) = node.content {
                found = "a list of \(items.count)"
            } else {
                found = Self.describeNode(node)
            }
            self.reportError(line: node.line, "\(name) is \(found); expected \(allowed)")
            return nil
        }
        var zones: [String] = []
        for item in items {
            let text = self.parseScalar(item, of: "a zone of \(region)", allowed: allowed) {
                TopologyNameValidator.isValidZone($0) ? $0 : nil
            }
            guard let text else { continue }
            if zones.contains(text) {
                self.reportError(line: item.line, "duplicate zone '\(text)' in \(region)")
            } else {
                zones.append(text)
            }
        }
        return zones.isEmpty ? nil : zones
    }

    private mutating func checkNodeCount(_ regions: [ParsedRegion], line: Int) {
        let nodes = regions.reduce(0) { $0 + $1.nodeCount }
        if nodes > TopologyLimits.nodesMax {
            self.reportError(
                line: line,
                "\(nodes) nodes; expected at most \(TopologyLimits.nodesMax)"
            )
        }
    }

    /// Rejects a node with the name of a region, which would be ambiguous in commands.
    private mutating func checkNameCollisions(_ regions: [ParsedRegion]) {
        let names = Set(regions.map(\.name))
        for region in regions {
            for name in region.nodeNames where names.contains(name) {
                self.reportError(
                    line: region.line,
                    "node '\(name)' of region '\(region.name)' has the same name as a region; "
                        + "rename one of the regions"
                )
            }
        }
    }

    // MARK: Replication

    mutating func readReplicationFactor(_ node: YAMLNode?) -> Int {
        let range = 1...TopologyLimits.replicationFactorMax
        return self.readInteger(node, of: "replication-factor", in: range) ?? 3
    }

    // MARK: Clocks

    /// Reads clocks by region and node name; node settings override region settings.
    mutating func readClocks(_ node: YAMLNode?) -> [String: ClockSettings] {
        guard let node, let entries = self.readEntries(node, of: "clocks", under: " under clocks")
        else { return [:] }
        let nodeNames = self.regions.flatMap(\.nodeNames)
        var clocks: [String: ClockSettings] = [:]
        // Regions before nodes, whatever the order of the file.
        for entry in entries {
            guard let region = self.regions.first(where: { $0.name == entry.key }) else { continue }
            let clock = self.readClockSettings(entry, overriding: .exact)
            clocks[region.name] = clock
            for name in region.nodeNames { clocks[name] = clock }
        }
        for entry in entries where !self.regions.contains(where: { $0.name == entry.key }) {
            guard nodeNames.contains(entry.key) else {
                self.reportUnknownTarget(entry, under: "clocks")
                continue
            }
            clocks[entry.key] = self.readClockSettings(
                entry,
                overriding: clocks[entry.key] ?? .exact
            )
        }
        return clocks
    }

    private mutating func readClockSettings(_ entry: YAMLEntry, overriding base: ClockSettings)
        -> ClockSettings
    {
        var clock = base
        let name = "the clock of \(entry.key)"
        guard let fields = self.readFields(entry.value, of: name, known: Self.clockKeys) else {
            return clock
        }
        let offsetMax = Int64(TopologyLimits.clockOffsetMax)
        let offset = self.readQuantity(
            fields["offset"],
            of: "offset of \(entry.key)",
            kind: .signedDuration,
            in: -offsetMax...offsetMax,
            rangeText: "-168h to +168h",
            parse: UnitValueParser.parseSignedDuration
        )
        if let offset { clock.offsetNanoseconds = offset }
        let driftMax = TopologyLimits.driftPPMMax
        let drift = self.readQuantity(
            fields["drift"],
            of: "drift of \(entry.key)",
            kind: .drift,
            in: -driftMax...driftMax,
            rangeText: "-\(driftMax)ppm to +\(driftMax)ppm",
            parse: UnitValueParser.parseDrift
        )
        if let drift { clock.driftPPM = drift }
        return clock
    }
}
