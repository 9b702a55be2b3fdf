import History

/// The time from a region's joining a table to its leaving it, as one key saw it.
///
/// A region that leaves a table forgets its items. When it comes back it is given what the others
/// hold by then, which may be older than what it had. So each life is a register of its own.
struct Life {
    /// What its replicas call the key's partition; nil where there was one life, as nearly always.
    var partition: UInt64?
    /// Rows of the operations that fell into it.
    var rows: [UInt32]
}

/// Tells a region's lives apart: each has partitions of its own, of which its replicas' lines tell.
struct Lives {
    /// One region's part of a table.
    private struct Home: Hashable {
        var region: RegionRank
        var table: UInt32
    }

    /// Where the lines about a partition are, in the order of events.
    private struct Span {
        var partition: UInt64
        var first: UInt32
        /// Where its log was seen to grow last; a replica that is behind repeats it later.
        var last: UInt32
        var sequence: UInt64

        init(_ record: Applied) {
            self.partition = record.partition
            self.first = record.rank
            self.last = record.rank
            self.sequence = record.sequence
        }

        func isAfter(_ other: Span) -> Bool {
            self.partition > other.partition && self.first > other.last
        }
    }

    private let file: CaseFile
    /// Of the regions that left a table and came back; made once somebody asks.
    private var spans: [Home: [Span]]?

    init(_ file: CaseFile) { self.file = file }

    /// Files a region's operations on a key by its lives.
    ///
    /// A write belongs where its own line is, anything else where it lies within the lines about
    /// the partition. What lies between two lives is left out: nothing says what it was asked of.
    /// So is what follows the last life that has the key, for in a later one nothing tells of it.
    mutating func divide(_ key: Int, in region: RegionRank, _ rows: [UInt32]) -> [Life] {
        let known = self.spans ?? self.measured()
        self.spans = known
        let table = self.file.names.tableNumber(of: KeyName(UInt32(key)))
        let all = known[Home(region: region, table: table)] ?? []
        let applied = self.file.evidence.applied
        var spans: [Span] = []
        for row in self.file.applied[key] where applied[Int(row)].region == region {
            let partition = applied[Int(row)].partition
            guard !spans.contains(where: { $0.partition == partition }) else { continue }
            spans += all.filter { $0.partition == partition }
        }
        let isOver = spans.last.map { end in all.contains { $0.isAfter(end) } } ?? false
        guard isOver || spans.count > 1 else { return [Life(partition: nil, rows: rows)] }
        return self.file(rows, key, region, spans, isOver: isOver)
    }

    private func file(
        _ rows: [UInt32],
        _ key: Int,
        _ region: RegionRank,
        _ spans: [Span],
        isOver: Bool
    ) -> [Life] {
        let applied = self.file.evidence.applied
        var homes: [WriteName: UInt64] = [:]
        for row in self.file.applied[key] {
            let record = applied[Int(row)]
            guard record.region == region, record.stamp.region == region,
                let write = record.write.name, homes[write] == nil
            else { continue }
            homes[write] = record.partition
        }
        var lives = spans.map { Life(partition: $0.partition, rows: []) }
        for row in rows {
            let operation = self.file.operation(row)
            let home = operation.write.flatMap { homes[$0] }
            let life = spans.indices.first { index in
                if let home { return spans[index].partition == home }
                let isOpen = index == spans.count - 1 && !isOver
                return (index == 0 || spans[index].first <= operation.invoked)
                    && (isOpen || operation.returned <= spans[index].last)
            }
            if let life { lives[life].rows.append(row) }
        }
        return lives.filter { !$0.rows.isEmpty }
    }

    private func measured() -> [Home: [Span]] {
        let homes = self.returned()
        var spans: [Home: [Span]] = [:]
        guard !homes.isEmpty else { return spans }
        for record in self.file.evidence.applied {
            let home = self.home(of: record)
            guard homes.contains(home) else { continue }
            let place = spans[home]?.firstIndex { $0.partition == record.partition }
            guard let place else {
                spans[home, default: []].append(Span(record))
                continue
            }
            guard record.sequence > spans[home]![place].sequence else { continue }
            spans[home]![place].sequence = record.sequence
            spans[home]![place].last = record.rank
        }
        return spans
    }

    /// Where some key has been in more than one partition.
    private func returned() -> Set<Home> {
        let applied = self.file.evidence.applied
        var found: Set<Home> = []
        var partitions: [(region: RegionRank, partition: UInt64)] = []
        for key in 0..<self.file.keyCount {
            partitions.removeAll(keepingCapacity: true)
            for row in self.file.applied[key] {
                let record = applied[Int(row)]
                let known = partitions.first { $0.region == record.region }
                if known == nil { partitions.append((record.region, record.partition)) }
                if let known, known.partition != record.partition {
                    found.insert(self.home(of: record))
                }
            }
        }
        return found
    }

    private func home(of record: Applied) -> Home {
        Home(region: record.region, table: self.file.names.tableNumber(of: record.key))
    }
}
