/// The files in which nodes record the versions that their leaders apply.
///
/// A node that finds the folder at its start appends ``ReplicaTraceRecord``s to segments named
/// `NODE.NUMBER`, before it sends a turn's output. The files therefore hold everything that a
/// killed or frozen node had made visible. Each segment begins with the partitions that the node
/// leads. The files hold no keys or values, and last only as long as their supervisor.
public enum ReplicaTrace {
    /// The folder's name in the cluster's directory.
    public static let folder = "replica-trace"
    /// The size at which a node begins its next segment.
    public static let segmentBytes = 256 << 10
    /// The segments that a node keeps, which hold a minute of 1,600 versions per second.
    public static let segmentsMax = 16

    /// Returns the numbers of a node's segments among a folder's entries, in ascending order.
    public static func segments(of node: String, among entries: [String]) -> [Int] {
        let prefix = node + "."
        return entries.filter { $0.hasPrefix(prefix) }
            .compactMap { Int($0.dropFirst(prefix.count)) }.sorted()
    }
}

/// One record of a ``ReplicaTrace``, stored as little-endian 64-bit words.
public enum ReplicaTraceRecord: Equatable, Sendable {
    /// A leader's decision on one version.
    public struct Version: Equatable, Sendable {
        public var time: HistoryTime
        /// The hash of the item's key, with the hash of its table's name as the seed.
        public var key: UInt64
        /// When a leader proposed a client's write; nil if the version came from another region.
        public var proposedAt: HistoryTime?
        public var timestamp: HistoryTimestamp
        public var decision: ApplyDecision
        public var isDelete = false

        public init(
            time: HistoryTime,
            key: UInt64,
            proposedAt: HistoryTime?,
            timestamp: HistoryTimestamp,
            decision: ApplyDecision
        ) {
            self.time = time
            self.key = key
            self.proposedAt = proposedAt
            self.timestamp = timestamp
            self.decision = decision
        }
    }

    public struct Partition: Equatable, Sendable {
        /// The hash of the table's name.
        public var table: UInt64
        public var id: UInt64
        /// The position in the table, from 1.
        public var number: Int

        public init(table: UInt64, id: UInt64, number: Int) {
            self.table = table
            self.id = id
            self.number = number
        }
    }

    case version(Version)
    /// All partitions that the node leads from this time on.
    case leads([Partition], time: HistoryTime)

    /// The low byte of the first word; other values are the index of a version's decision.
    private static let leadsTag: UInt64 = 0xFF
    /// The bit after the region's rank, in the rest of a version's first word.
    private static let deleteFlag = 0x100
    private static let decisions = ApplyDecision.allCases

    public func append(to bytes: inout [UInt8]) {
        func append(_ word: UInt64) {
            withUnsafeBytes(of: word.littleEndian) { bytes.append(contentsOf: $0) }
        }
        switch self {
        case .version(let version):
            let decision = UInt64(Self.decisions.firstIndex(of: version.decision)!)
            let rest = Int(version.timestamp.region) | (version.isDelete ? Self.deleteFlag : 0)
            append(decision | UInt64(rest) << 8)
            append(version.time)
            append(version.key)
            append(version.proposedAt ?? .max)
            append(version.timestamp.time)
        case .leads(let partitions, let time):
            append(Self.leadsTag | UInt64(partitions.count) << 8)
            append(time)
            for partition in partitions {
                append(partition.table)
                append(partition.id)
                append(UInt64(partition.number))
            }
        }
    }

    /// Reads the complete records at the start of `bytes`.
    ///
    /// - Returns: The number of bytes that they take, or nil if the bytes are no trace.
    public static func read(_ bytes: [UInt8], into receive: (Self) -> Void) -> Int? {
        bytes.withUnsafeBytes { bytes in
            var start = 0
            func word(_ index: Int) -> UInt64 {
                let offset = (start + index) * 8
                return bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian
            }
            while (start + 1) * 8 <= bytes.count {
                let (tag, rest) = (word(0) & 0xFF, Int(word(0) >> 8))
                guard tag == Self.leadsTag || tag < Self.decisions.count && rest <= 0x1FF else {
                    return nil
                }
                let length = tag == Self.leadsTag ? 2 + 3 * rest : 5
                guard length <= bytes.count / 8 - start else { break }
                if tag == Self.leadsTag {
                    let partitions = stride(from: 2, to: length, by: 3).map {
                        Partition(
                            table: word($0),
                            id: word($0 + 1),
                            number: Int(clamping: word($0 + 2))
                        )
                    }
                    receive(.leads(partitions, time: word(1)))
                } else {
                    var version = Version(
                        time: word(1),
                        key: word(2),
                        proposedAt: word(3) == .max ? nil : word(3),
                        timestamp: HistoryTimestamp(word(4), RegionRank(rest & 0xFF)),
                        decision: Self.decisions[Int(tag)]
                    )
                    version.isDelete = rest & Self.deleteFlag != 0
                    receive(.version(version))
                }
                start += length
            }
            return start * 8
        }
    }
}
