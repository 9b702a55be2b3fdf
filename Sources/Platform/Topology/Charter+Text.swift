/// The charter as text, a line for each region and each node.
///
/// ```
/// region settled us-east-1 0 a,b,c            standing, name, slot, asked, awaited tables
/// node member us-east-1-a us-east-1-a 0 0 1   standing, name, ring name, rank, slot, since
/// ```
extension Charter {
    private static let heading = "atoll charter 2"
    /// Shows that no line is missing.
    private static let ending = "end"

    public var text: String {
        var lines = [
            Self.heading, "cluster \(self.cluster)", "replication-factor \(self.replicationFactor)",
            "version \(self.version)",
        ]
        for region in self.regions {
            let words = ["region", region.standing.rawValue, region.name, "\(region.slot)"]
            let asked = region.asked.joined(separator: ",")
            lines.append((words + [asked] + region.awaitedTables).joined(separator: " "))
        }
        for node in self.nodes {
            let numbers = "\(node.rank) \(node.slot) \(node.since)"
            lines.append("node \(node.standing.rawValue) \(node.name) \(node.ringName) \(numbers)")
        }
        return (lines + [Self.ending]).map { $0 + "\n" }.joined()
    }

    /// Nil when the text is not what ``text`` writes.
    public init?(text: String) {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        guard lines.count > 7, lines.suffix(2) == [Self.ending[...], ""], lines[0] == Self.heading,
            let cluster = Self.value("cluster", lines[1]), !cluster.isEmpty,
            let factor = Self.value("replication-factor", lines[2]).flatMap({ Int($0) }),
            (1...TopologyLimits.replicationFactorMax).contains(factor),
            let version = Self.value("version", lines[3]).flatMap({ UInt32($0) })
        else { return nil }
        self.init(cluster: String(cluster), replicationFactor: factor, version: UInt64(version))
        for line in lines.dropFirst(4).dropLast(2) {
            let words = line.split(separator: " ").map(String.init)
            guard words.count >= 5, NameRule.isName(words[2], bytesMax: .max),
                self.take(region: words) || self.take(node: words)
            else { return nil }
        }
        guard self.isWithinLimits,
            self.regions.allSatisfy({ $0.isGone || !self.nodes(of: $0.name).isEmpty })
        else { return nil }
    }

    public static func load(path: String) throws(TopologyError) -> Charter {
        let bytes = try TopologyFiles.bytes(of: path)
        guard let charter = Charter(text: String(decoding: bytes, as: UTF8.self)) else {
            throw TopologyError(path: path, "is not a valid cluster membership file")
        }
        return charter
    }

    private mutating func take(region words: [String]) -> Bool {
        guard words[0] == "region", let standing = Standing(rawValue: words[1]),
            standing == .gone || self.rank(of: words[2]) == nil, let slot = UInt8(words[3])
        else { return false }
        self.regions.append(
            Region(
                name: words[2],
                standing: standing,
                slot: Int(slot),
                asked: words[4].split(separator: ",").map(String.init),
                awaitedTables: Array(words[5...])
            )
        )
        return true
    }

    private mutating func take(node words: [String]) -> Bool {
        guard words[0] == "node", words.count == 7, let standing = NodeStanding(rawValue: words[1]),
            let rank = Int(words[4]), self.regions.indices.contains(rank),
            standing == .gone || self.id(ofNode: words[2]) == nil && !self.regions[rank].isGone,
            let slot = UInt16(words[5]), let since = UInt64(words[6])
        else { return false }
        self.nodes.append(
            Node(
                name: words[2],
                ringName: words[3],
                rank: rank,
                standing: standing,
                slot: Int(slot),
                since: since
            )
        )
        return true
    }

    private static func value(_ name: String, _ line: Substring) -> Substring? {
        line.hasPrefix(name + " ") ? line.dropFirst(name.count + 1) : nil
    }
}
