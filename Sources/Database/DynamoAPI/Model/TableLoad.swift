public import Primitives

/// `RestoreSummary`: what a table is being restored from.
public struct RestoreSummary: Equatable, Sendable {
    /// ARNs.
    public var backup: String?
    public var table: String?
    public var moment: WallTime

    public init(backup: String?, table: String?, moment: WallTime) {
        self.backup = backup
        self.table = table
        self.moment = moment
    }
}

/// What fills a table before it serves: a restore or an import.
public struct TableLoad: Equatable, Sendable {
    /// By this its maker knows the table again.
    public var job: String
    /// Nil for an import.
    public var restore: RestoreSummary?
    /// All items are there; indexes may still lack some.
    public var isFilled = false

    public init(job: String, restore: RestoreSummary?) {
        self.job = job
        self.restore = restore
    }
}

/// The archive that a table's changes go into, in one region.
public struct TableArchive: Equatable, Sendable {
    public var id: UInt64
    /// It is for restores to any point in time, and not only for a backup that is being made.
    public var isContinuous: Bool

    public init(id: UInt64, isContinuous: Bool) {
        self.id = id
        self.isContinuous = isContinuous
    }
}
