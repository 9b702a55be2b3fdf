public import Primitives

/// How much of other regions' streams a partition has taken in: per source partition, the ordinal
/// of the last change.
///
/// The source partition's number is the stream's epoch. It is never reused, so a table that was
/// deleted and made again at the source starts a new stream and not in the middle of the old one.
/// Regions cut a table as they like: a partition follows every stream that may have keys of its
/// own, and counts the changes of other keys, too.
public struct InboundCursors: Equatable, Sendable {
    /// One source partition's stream.
    public struct Entry: Equatable, Sendable {
        public var source: RegionID
        public var epoch: UInt64
        /// The keys of the source partition.
        public var range: KeyRange
        public var ordinal: UInt64
        /// After a merge: where one of the parents had come further than ``ordinal``.
        public fileprivate(set) var ahead = KeyLevels()

        public init(source: RegionID, epoch: UInt64, range: KeyRange = .whole, ordinal: UInt64) {
            self.source = source
            self.epoch = epoch
            self.range = range
            self.ordinal = ordinal
        }

        /// Whether the change of a key that has this ordinal was taken in.
        public func includes(_ ordinal: UInt64, of key: [UInt8]) -> Bool {
            ordinal <= self.ordinal || ordinal <= self.ahead.level(at: key)
        }
    }

    /// What to do with a batch that arrives.
    public enum Verdict: Equatable, Sendable {
        /// It continues the stream, or overlaps its end.
        case inOrder
        /// Everything in it has been taken in.
        case duplicate
        /// Changes after `have` are missing before it.
        case gap(have: UInt64)
    }

    /// Streams remembered per source region whose keys later ones have.
    ///
    /// Of more the oldest is forgotten. Should it still live, it is sent again from its start,
    /// which changes nothing.
    public static let epochsMax = 64

    /// By source, then epoch.
    private(set) public var entries: [Entry] = []

    public init() {}

    /// What an heir has of each stream that concerns it: as much as all its parents had.
    public init(of parents: [(range: KeyRange, cursors: InboundCursors)], in range: KeyRange) {
        for entry in parents.flatMap(\.cursors.entries) {
            guard self[entry.source, entry.epoch] == nil,
                let shared = entry.range.intersection(range)
            else { continue }
            var levels = KeyLevels()
            for parent in parents {
                guard let own = parent.cursors[entry.source, entry.epoch] else { continue }
                levels.raise(parent.range, to: own.ordinal)
                levels.raise(to: own.ahead)
            }
            var joined = entry
            joined.ordinal = levels.lowest(in: shared)
            joined.ahead = levels.highest > joined.ordinal ? levels : KeyLevels()
            self.entries.insert(joined, at: self.place(entry))
        }
    }

    /// The index of a stream in ``entries``, through which callers read it without a copy.
    public func position(_ source: RegionID, _ epoch: UInt64) -> Int? {
        self.entries.indices.first {
            self.entries[$0].epoch == epoch && self.entries[$0].source == source
        }
    }

    public subscript(source: RegionID, epoch: UInt64) -> Entry? {
        self.position(source, epoch).map { self.entries[$0] }
    }

    public func ordinal(source: RegionID, epoch: UInt64) -> UInt64 {
        self.position(source, epoch).map { self.entries[$0].ordinal } ?? 0
    }

    /// Judges the batch of the changes `previous + 1 ... upTo`.
    public func verdict(
        source: RegionID,
        epoch: UInt64,
        previous: UInt64,
        upTo: UInt64
    ) -> Verdict {
        let have = self.ordinal(source: source, epoch: epoch)
        if upTo <= have { return .duplicate }
        return previous <= have ? .inOrder : .gap(have: have)
    }

    /// Records that a stream has been taken in so far; never moves backwards.
    public mutating func advance(to entry: Entry) {
        if let place = self.position(entry.source, entry.epoch) {
            self.entries[place].ordinal = max(self.entries[place].ordinal, entry.ordinal)
            if self.entries[place].ahead.highest <= entry.ordinal {
                self.entries[place].ahead = KeyLevels()
            }
            return
        }
        self.entries.insert(entry, at: self.place(entry))
        let own = self.entries.indices.filter { self.entries[$0].source == entry.source }
        guard own.count > Self.epochsMax else { return }
        let succeeded = own.filter { place in
            own.contains {
                $0 > place && self.entries[$0].range.overlaps(self.entries[place].range)
            }
        }
        if succeeded.count > Self.epochsMax { self.entries.remove(at: succeeded[0]) }
    }

    private func place(_ entry: Entry) -> Int {
        self.entries.firstIndex { ($0.source, $0.epoch) >= (entry.source, entry.epoch) }
            ?? self.entries.endIndex
    }

    public func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.u8(entry.source.rank)
            writer.varint(entry.epoch)
            entry.range.encode(into: &writer)
            writer.varint(entry.ordinal)
            entry.ahead.encode(into: &writer)
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.count()) {
            var entry = Entry(
                source: RegionID(try reader.u8()),
                epoch: try reader.varint(),
                range: try KeyRange(from: &reader),
                ordinal: try reader.varint()
            )
            entry.ahead = try KeyLevels(from: &reader)
            if let last = self.entries.last,
                (last.source, last.epoch) >= (entry.source, entry.epoch)
            {
                throw DecodingError(offset: reader.offset)
            }
            self.entries.append(entry)
        }
    }
}
