/// The membership's text format, with one line per region and node.
///
/// ```
/// region settled us-east-1 0 a,b,c            state, name, slot, requested zones, awaited tables
/// node member us-east-1-a us-east-1-a 0 0 1   state, name, ring name, rank, slot, since
/// ```
extension ClusterMembership {
    private static let heading = "atoll charter 2"
    /// The last line, which detects truncation.
    private static let ending = "end"

    public var text: String {
        var lines = [
            Self.heading, "cluster \(self.cluster)", "replication-factor \(self.replicationFactor)",
            "version \(self.version)",
        ]
        for region in self.regions {
            let fields = ["region", region.state.rawValue, region.name, "\(region.slot)"]
            let asked = region.requestedZones.joined(separator: ",")
            lines.append((fields + [asked] + region.awaitedTables).joined(separator: " "))
        }
        for node in self.nodes {
            let numbers = "\(node.rank) \(node.slot) \(node.since)"
            lines.append("node \(node.state.rawValue) \(node.name) \(node.ringName) \(numbers)")
        }
        return (lines + [Self.ending]).map { $0 + "\n" }.joined()
    }

    /// Nil when the text is not what ``text`` writes.
    public init?(text: String) {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        guard lines.count > 7, lines.suffix(2) == [Self.ending[...], ""], lines[0] == Self.heading,
            let cluster = Self.parseField("cluster", from: lines[1]), !cluster.isEmpty,
            let factor = Self.parseField("replication-factor", from: lines[2]).flatMap({ Int($0) }),
            (1...TopologyLimits.replicationFactorMax).contains(factor),
            let version = Self.parseField("version", from: lines[3]).flatMap({ UInt32($0) })
        else { return nil }
        self.init(cluster: String(cluster), replicationFactor: factor, version: UInt64(version))
        for line in lines.dropFirst(4).dropLast(2) {
            let fields = line.split(separator: " ").map(String.init)
            guard fields.count >= 5, TopologyNameValidator.isValidName(fields[2], bytesMax: .max),
                self.parse(region: fields) || self.parse(node: fields)
            else { return nil }
        }
        guard self.isWithinLimits,
            self.regions.allSatisfy({ $0.isGone || !self.nodes(of: $0.name).isEmpty })
        else { return nil }
    }

    public static func load(path: String) throws(TopologyError) -> ClusterMembership {
        let bytes = try TopologyFiles.readFile(at: path)
        guard let membership = ClusterMembership(text: String(decoding: bytes, as: UTF8.self))
        else {
            throw TopologyError(path: path, "is not a valid cluster membership file")
        }
        return membership
    }

    private mutating func parse(region fields: [String]) -> Bool {
        guard fields[0] == "region", let state = RegionState(rawValue: fields[1]),
            state == .gone || self.regionIndex(named: fields[2]) == nil, let slot = UInt8(fields[3])
        else { return false }
        self.regions.append(
            Region(
                name: fields[2],
                state: state,
                slot: Int(slot),
                requestedZones: fields[4].split(separator: ",").map(String.init),
                awaitedTables: Array(fields[5...])
            )
        )
        return true
    }

    private mutating func parse(node fields: [String]) -> Bool {
        guard fields[0] == "node", fields.count == 7, let state = MemberState(rawValue: fields[1]),
            let rank = Int(fields[4]), self.regions.indices.contains(rank),
            state == .gone || self.id(ofNode: fields[2]) == nil && !self.regions[rank].isGone,
            let slot = UInt16(fields[5]), let since = UInt64(fields[6])
        else { return false }
        self.nodes.append(
            Node(
                name: fields[2],
                ringName: fields[3],
                rank: rank,
                state: state,
                slot: Int(slot),
                since: since
            )
        )
        return true
    }

    private static func parseField(_ name: String, from line: Substring) -> Substring? {
        line.hasPrefix(name + " ") ? line.dropFirst(name.count + 1) : nil
    }
}
