import Primitives

/// A finished slice of the usage log, stored as bytes.
///
/// A slice consists of many small dictionaries, which take several times as much memory.
struct PackedSlice {
    let start: UInt64
    let weight: Int
    private let lost: Set<String>
    private let bytes: [UInt8]

    init(_ slice: UsageLog.Slice) {
        var writer = ByteWriter()
        writer.varint(UInt64(slice.entries.count))
        for (subject, entry) in slice.entries {
            writer.subject(subject)
            writer.entry(entry)
        }
        writer.varint(UInt64(slice.keys.count))
        for (ranking, keys) in slice.keys {
            writer.subject(ranking.subject)
            writer.string(ranking.rule.rawValue)
            writer.optionalString(ranking.insightRule)
            keys.encode(into: &writer)
        }
        self.start = slice.start
        self.weight = slice.weight
        self.lost = slice.lost
        // The copy drops the writer's unused capacity.
        self.bytes = writer.bytes.withUnsafeBytes { Array($0) }
    }

    var unpacked: UsageLog.Slice {
        guard let slice = try? self.decode() else {
            preconditionFailure("a packed usage slice cannot be decoded")
        }
        return slice
    }

    private func decode() throws(DecodingError) -> UsageLog.Slice {
        var slice = UsageLog.Slice(start: self.start, lost: self.lost)
        var reader = ByteReader(self.bytes)
        for _ in 0..<(try reader.count()) {
            let subject = try reader.subject()
            slice.entries[subject] = try reader.entry()
        }
        for _ in 0..<(try reader.count()) {
            let subject = try reader.subject()
            guard let rule = HotKeys.Rule(rawValue: try reader.string()) else {
                throw DecodingError(offset: reader.offset)
            }
            let name = try reader.optionalString()
            let ranking = UsageRound.Ranking(subject: subject, rule: rule, insightRule: name)
            slice.keys[ranking] = try HotKeys(decoding: &reader)
        }
        return slice
    }
}

extension ByteWriter {
    fileprivate mutating func optionalString(_ text: String?) {
        self.bool(text != nil)
        if let text { self.string(text) }
    }

    fileprivate mutating func subject(_ subject: UsageSubject) {
        self.string(subject.region)
        self.string(subject.table)
        self.optionalString(subject.index)
    }

    fileprivate mutating func entry(_ entry: UsageLog.Entry) {
        self.consumption(entry.total)
        self.varint(entry.replicated)
        self.consumption(entry.peak)
        self.varint(UInt64(entry.partitions.count))
        for (partition, consumption) in entry.partitions {
            self.varint(UInt64(truncatingIfNeeded: partition))
            self.consumption(consumption)
        }
    }

    private mutating func consumption(_ consumption: Consumption) {
        self.varint(consumption.reads)
        self.varint(consumption.writes)
        self.bool(!consumption.throttles.isEmpty)
        guard !consumption.throttles.isEmpty else { return }
        for reason in ThrottleReason.all {
            self.bool(consumption.throttles[reason] != nil)
            if let count = consumption.throttles[reason] { self.varint(count) }
        }
    }
}

extension ByteReader {
    fileprivate mutating func optionalString() throws(DecodingError) -> String? {
        try self.bool() ? try self.string() : nil
    }

    fileprivate mutating func subject() throws(DecodingError) -> UsageSubject {
        UsageSubject(
            region: try self.string(),
            table: try self.string(),
            index: try self.optionalString()
        )
    }

    fileprivate mutating func entry() throws(DecodingError) -> UsageLog.Entry {
        var entry = UsageLog.Entry()
        entry.total = try self.consumption()
        entry.replicated = try self.varint()
        entry.peak = try self.consumption()
        for _ in 0..<(try self.count()) {
            let partition = Int(truncatingIfNeeded: try self.varint())
            entry.partitions[partition] = try self.consumption()
        }
        return entry
    }

    private mutating func consumption() throws(DecodingError) -> Consumption {
        var consumption = Consumption(reads: try self.varint(), writes: try self.varint())
        guard try self.bool() else { return consumption }
        for reason in ThrottleReason.all where try self.bool() {
            consumption.throttles[reason] = try self.varint()
        }
        return consumption
    }
}
