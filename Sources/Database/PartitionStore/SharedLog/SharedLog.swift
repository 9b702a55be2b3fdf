public import Primitives

/// What a partition of a strong table has on record of the log that it shares with other regions.
///
/// The partition's own log is the disk of its region's voter: whichever replica leads next goes on
/// from here.
public struct SharedLog: Equatable, Sendable {
    public enum Stage: UInt8, Sendable {
        /// The partition has none, and its leader decides writes.
        case closed
        /// Items change by its entries alone.
        case open
        /// Its last entry with any effect is applied; the region still votes, for the others' sake.
        case ended
    }

    public struct Position: Equatable, Sendable {
        public var index: UInt64
        public var term: UInt64

        public init(index: UInt64, term: UInt64) {
            self.index = index
            self.term = term
        }
    }

    /// An entry as it is stored.
    public struct Entry: Equatable, Sendable {
        public var term: UInt64
        public var payload: [UInt8]

        public init(term: UInt64, payload: [UInt8]) {
            self.term = term
            self.payload = payload
        }
    }

    public internal(set) var stage = Stage.closed
    /// Tells the log from others that the table had before.
    public internal(set) var id: UInt64 = 0
    /// The catalog by which it was opened or closed: a leader with an older one changes nothing.
    public internal(set) var catalog: UInt64 = 0
    public internal(set) var term: UInt64 = 0
    public internal(set) var vote: RegionID?
    /// The entry before the first that is kept, and the last.
    public internal(set) var base = Position(index: 0, term: 0)
    public internal(set) var last = Position(index: 0, term: 0)
    /// Entries up to here are applied, and perhaps more.
    public internal(set) var applied: UInt64 = 0
    /// No entry that it ever had has a later time.
    public internal(set) var latest: UInt64 = 0
    /// The time of the last write that changed an item.
    ///
    /// Times rise along the log, so this tells exactly which writes behind `applied` are in.
    public internal(set) var written: UInt64 = 0
    /// The region that is to keep the table for itself; only a table's first partition says so.
    public internal(set) var survivor: RegionID?
}

/// What a partition's leader puts on record of the shared log.
public enum SharedLogCommand: Equatable, Sendable {
    case opened(id: UInt64, catalog: UInt64)
    case voted(term: UInt64, RegionID?)
    /// Entries in the place of all from an index on.
    case appended(from: UInt64, [SharedLog.Entry], latest: UInt64)
    /// So far it is applied, and from there on it is kept.
    case passed(applied: UInt64, base: SharedLog.Position)
    case ended(at: UInt64)
    case closed(catalog: UInt64)
    /// The entry at this index has named who keeps the table; since format 16.
    case named(survivor: RegionID, at: UInt64)
}
