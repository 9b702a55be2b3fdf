/// The files in which nodes record what their leaders apply to the table of `atoll load`.
///
/// The supervisor requests a trace by writing a ``Subject`` to ``subjectFile`` in the folder. Each
/// node then appends ``ReplicaTraceRecord``s to segments named `NODE.NUMBER`, before it sends a
/// turn's output. The files therefore hold everything that a killed or frozen node had made
/// visible. They are temporary, and only the supervisor that requested them reads them.
public enum ReplicaTrace {
    /// The folder's name in the cluster's directory.
    public static let folder = "load-trace"
    public static let subjectFile = "subject"
    /// The size at which a node begins its next segment.
    public static let segmentBytes = 256 << 10
    /// The segments that a node keeps if the supervisor does not remove them.
    public static let segmentsMax = 64

    public struct Subject: Equatable, Sendable {
        /// The version of this layout; a node ignores a request for another version.
        private static let version = "1"

        /// Distinguishes two traces of one table.
        public var id: UInt64
        public var table: String

        public init(id: UInt64, table: String) {
            self.id = id
            self.table = table
        }

        public init?(parsing bytes: [UInt8]) {
            let words = String(decoding: bytes, as: UTF8.self).split(separator: " ")
            guard words.count == 3, words[0] == Self.version, let id = UInt64(words[1]) else {
                return nil
            }
            self.init(id: id, table: String(words[2]))
        }

        public var bytes: [UInt8] { Array("\(Self.version) \(self.id) \(self.table)".utf8) }
    }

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
        /// A hash of the item's key.
        public var key: UInt64
        /// The number in the item's attribute `w`, or zero.
        public var write: UInt64
        public var timestamp: HistoryTimestamp
        public var decision: ApplyDecision

        public init(
            time: HistoryTime,
            key: UInt64,
            write: UInt64,
            timestamp: HistoryTimestamp,
            decision: ApplyDecision
        ) {
            self.time = time
            self.key = key
            self.write = write
            self.timestamp = timestamp
            self.decision = decision
        }
    }

    public struct Partition: Equatable, Sendable {
        public var id: UInt64
        /// The position in the table, from 1.
        public var number: Int

        public init(id: UInt64, number: Int) {
            self.id = id
            self.number = number
        }
    }

    case version(Version)
    /// All partitions of the table that the node leads from this time on.
    case leads([Partition], time: HistoryTime)

    /// The low byte of the first word; other values are the index of a version's decision.
    private static let leadsTag: UInt64 = 0xFF
    private static let decisions = ApplyDecision.allCases

    public func append(to bytes: inout [UInt8]) {
        func append(_ word: UInt64) {
            withUnsafeBytes(of: word.littleEndian) { bytes.append(contentsOf: $0) }
        }
        switch self {
        case .version(let version):
            let decision = UInt64(Self.decisions.firstIndex(of: version.decision)!)
            append(decision | UInt64(version.timestamp.region) << 8)
            append(version.time)
            append(version.key)
            append(version.write)
            append(version.timestamp.time)
        case .leads(let partitions, let time):
            append(Self.leadsTag | UInt64(partitions.count) << 8)
            append(time)
            for partition in partitions {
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
                guard tag == Self.leadsTag || tag < Self.decisions.count && rest <= 0xFF else {
                    return nil
                }
                let length = tag == Self.leadsTag ? 2 + 2 * rest : 5
                guard length <= bytes.count / 8 - start else { break }
                if tag == Self.leadsTag {
                    let partitions = (0..<rest).map {
                        Partition(id: word(2 + 2 * $0), number: Int(clamping: word(3 + 2 * $0)))
                    }
                    receive(.leads(partitions, time: word(1)))
                } else {
                    let version = Version(
                        time: word(1),
                        key: word(2),
                        write: word(3),
                        timestamp: HistoryTimestamp(word(4), RegionRank(rest)),
                        decision: Self.decisions[Int(tag)]
                    )
                    receive(.version(version))
                }
                start += length
            }
            return start * 8
        }
    }
}
