public import JSON
public import Primitives

/// The backups, continuous backups, restores, exports, imports and bulk puts of all regions.
///
/// It reads no clock and asks nobody: time is an argument, and what is to be done comes out as
/// chores. Its host saves it before it begins any of them but removals and records.
public struct Backups: Sendable {
    public var settings: BackupSettings
    var archives: ArchiveKeeper
    var works: WorkQueue
    /// The oldest first.
    var backups: [BackupRecord]
    var chores: [Chore] = []
    var lastID: UInt64
    /// The records that the host has stored in the vault, by folder; nil before the first ones.
    var records: [String: JSONValue]?
    /// What was last handed out to be saved.
    private var kept: ([ArchiveRecord], [Work], [BackupRecord])

    public init(_ settings: BackupSettings, saved: JSONValue? = nil) {
        let unknown = saved == nil ? [] : settings.regions
        let saved = saved ?? [:]
        self.settings = settings
        self.archives = ArchiveKeeper(
            saved.elements("archives").compactMap(ArchiveRecord.init),
            unknown: unknown
        )
        self.works = WorkQueue(saved.elements("works").compactMap(Work.init))
        self.backups = saved.elements("backups").compactMap(BackupRecord.init)
        self.lastID = min(saved["lastId"]?.uint64 ?? 0, BackupLimits.idMax)
        self.kept = (self.archives.records, self.works.all, self.backups)
    }

    /// All that must outlast the host, if any of it has changed since the last call.
    public mutating func takeUnsaved() -> JSONValue? {
        let current = (self.archives.records, self.works.all, self.backups)
        guard current != self.kept else { return nil }
        self.kept = current
        return [
            "lastId": .integer(self.lastID), "archives": .array(current.0.map(\.saved)),
            "works": .array(current.1.map(\.saved)), "backups": .array(current.2.map(\.saved)),
        ]
    }

    /// Microseconds since 1970, never the same twice.
    mutating func newID(at now: WallTime) -> UInt64 {
        self.lastID = max(self.lastID + 1, now.nanoseconds / 1_000)
        return self.lastID
    }

    /// Takes a client's call as far as it gets.
    public mutating func step(_ call: inout BackupCall, at now: WallTime) -> CallStep {
        do throws(CallStep) {
            try call.check()
            return .reply(status: 200, try self.answer(&call, at: now))
        } catch {
            return error
        }
    }

    private mutating func answer(_ call: inout BackupCall, at now: WallTime) throws(CallStep)
        -> JSONValue
    {
        switch call.operation {
        case "CreateBackup": try self.createBackup(&call, at: now)
        case "DescribeBackup": try self.describeBackup(call, at: now)
        case "DeleteBackup": try self.deleteBackup(call, at: now)
        case "ListBackups": try self.listBackups(call, at: now)
        case "RestoreTableFromBackup": try self.restoreFromBackup(&call, at: now)
        case "UpdateContinuousBackups": try self.updateRecovery(&call, at: now)
        case "DescribeContinuousBackups": try self.describeRecovery(call, at: now)
        case "RestoreTableToPointInTime": try self.restoreToPointInTime(&call, at: now)
        case "ExportTableToPointInTime": try self.export(call, at: now)
        case "DescribeExport": try self.describeExport(call)
        case "ListExports": try self.listExports(call)
        case "ImportTable": try self.importTable(&call, at: now)
        case "DescribeImport": try self.describeImport(call)
        case "ListImports": try self.listImports(call)
        case "StartBulkPutItems": try self.startBulk(call, at: now)
        case "DescribeBulkOperation": try self.describeBulk(call)
        case "ListBulkOperations": try self.listBulks(call)
        case "CancelBulkOperation": try self.cancelBulk(call)
        default:
            throw .refusal(
                "UnknownOperationException",
                "\(call.operation) is not a backup operation"
            )
        }
    }

    // MARK: Chores

    /// What is to be done now; to be asked after anything else, and once a second.
    public mutating func advance(to now: WallTime) -> [Chore] {
        for record in self.archives.records
        where !record.isEnded && !self.settings.regions.contains(record.region) {
            self.act(on: .deleted(record.id), in: record.region, at: now)
        }
        self.works.advance(to: now, self.archives, self.settings, into: &self.chores)
        for work in self.works.takeEnded() { self.conclude(work) }
        self.archives.advance(
            to: now,
            needed: Set(self.works.open.compactMap(\.archive)),
            copied: self.works.copied,
            self.settings,
            into: &self.chores
        )
        self.expire(at: now)
        let hasChanged = self.archives.records != self.kept.0 || self.backups != self.kept.2
        if hasChanged || self.records == nil { self.updateRecords() }
        defer { self.chores = [] }
        return self.chores
    }

    /// Takes what came of a question or a job.
    public mutating func finish(_ ticket: Ticket, with outcome: JSONValue?, at now: WallTime) {
        switch ticket {
        case .work(let id):
            self.works.finish(id, outcome, at: now)
            for work in self.works.takeEnded() { self.conclude(work) }
        case .archive(let id):
            if let news = self.archives.finish(id, outcome, at: now) {
                self.chores.append(.note(news))
            }
        case .region(let region):
            for finding in self.archives.hear(outcome, in: region, at: now) {
                self.act(on: finding, in: region, at: now)
            }
        }
    }

    /// Takes the latest that a job has said of how far it is.
    public mutating func hear(progress: JSONValue, of ticket: Ticket) {
        if case .work(let id) = ticket { self.works.hear(progress: progress, of: id) }
    }

    private mutating func act(
        on finding: ArchiveOrders.Finding,
        in region: String,
        at now: WallTime
    ) {
        switch finding {
        case .described: return
        case .abandoned(let id):
            self.chores.append(.remove(self.settings.folder(archive: id, in: region)))
        case .deleted(let id):
            guard let record = self.archives[id] else { return }
            self.archives.end(id)
            guard record.since != nil else { return }
            let backup = BackupRecord(
                id: self.newID(at: now),
                region: region,
                name: record.name + "$DeletedTableBackup",
                isOfSystem: true,
                table: record.table
            )
            self.begin(backup, of: id)
        case .lost(let id):
            guard let record = self.archives[id] else { return }
            self.archives.end(id)
            guard let days = record.days else { return }
            let fresh = self.newID(at: now)
            let next = self.archives.open(for: record.table, in: region, or: fresh)
            self.archives.keep(next, days: days, at: now)
            let news = "\(region) has lost track of the continuous backups of \(record.name)"
            self.chores.append(.note(news + ": the PITR window restarts"))
        }
    }

    mutating func begin(_ backup: BackupRecord, of archive: UInt64) {
        var work = Work(
            id: backup.id,
            kind: .backup,
            region: backup.region,
            table: backup.tableName,
            arn: backup.arn
        )
        work.archive = archive
        if backup.isOfSystem { work.order["isOfDeleted"] = true }
        self.backups.append(backup)
        self.works.add(work)
    }

    private mutating func conclude(_ work: Work) {
        self.chores.append(.note(work.news))
        guard let place = self.backups.firstIndex(where: { $0.id == work.id }) else { return }
        guard work.failure == nil else { return self.remove(self.backups[place]) }
        self.backups[place].copy = work.result
    }

    mutating func remove(_ backup: BackupRecord) {
        self.backups.removeAll { $0.id == backup.id }
        self.chores.append(.remove(self.settings.folder(backup: backup.id, in: backup.region)))
    }

    private mutating func expire(at now: WallTime) {
        var counts: [String: Int] = [:]
        for backup in self.backups.reversed() where backup.copy != nil {
            guard let end = backup.expiresAt else { continue }
            counts[backup.region, default: 0] += 1
            let isSurplus = counts[backup.region, default: 0] > BackupLimits.systemBackupsMax
            guard end <= now || isSurplus, self.restore(from: backup) == nil else { continue }
            self.remove(backup)
            self.chores.append(.note("\(backup.name) in \(backup.region) has expired"))
        }
    }

    /// The restore that reads a backup now.
    func restore(from backup: BackupRecord) -> Work? {
        self.works.open.first { $0.backup == backup.id }
    }
}
