public import Primitives

/// `RestoreSummary`: what a table is being restored from.
public struct RestoreSummary: Equatable, Sendable {
    /// The source backup's ARN; `table` is the source table's.
    public var backup: String?
    public var table: String?
    public var restoreTime: WallTime

    public init(backup: String?, table: String?, restoreTime: WallTime) {
        self.backup = backup
        self.table = table
        self.restoreTime = restoreTime
    }
}

/// A restore or import that populates a table before it becomes active.
public struct RestoreOrImportJob: Equatable, Sendable {
    /// The job ID, by which the loader recognizes its table.
    public var job: String
    /// The source of a restore, or nil for an import.
    public var restore: RestoreSummary?
    /// Whether all items are loaded, although indexes may still be catching up.
    public var isFilled = false

    public init(job: String, restore: RestoreSummary?) {
        self.job = job
        self.restore = restore
    }
}

/// The archive that a table's changes go into, in one region.
public struct TableArchive: Equatable, Sendable {
    public var id: UInt64
    /// Whether the archive serves PITR rather than only an on-demand backup in progress.
    public var isContinuous: Bool

    public init(id: UInt64, isContinuous: Bool) {
        self.id = id
        self.isContinuous = isContinuous
    }
}
