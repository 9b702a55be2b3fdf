import JSON
import Primitives

/// The state of one table's change archive in one region's backup store.
struct ArchiveRecord: Equatable, Sendable {
    let id: UInt64
    let region: String
    /// The latest DescribeTable result.
    var table: JSONValue
    /// The PITR retention period in days, or nil if PITR is off.
    var days: UInt64?
    /// The earliest possible start of the window, or nil until the first base copy exists.
    var since: WallTime?
    /// The last job's result: `earliest`, `latest`, `bytes`, `copies` and `limitedBy`.
    var inspection: JSONValue = [:]
    /// Whether the nodes have stopped writing to the archive, which remains for its readers.
    var isEnded = false

    var name: String { self.table.text("TableName") }
    var tableID: String { self.table.text("TableId") }
    var isContinuous: Bool { self.days != nil }

    /// Returns the known range of restore times, in whole milliseconds as reported to clients.
    func window(at now: WallTime) -> ClosedRange<WallTime>? {
        guard let days = self.days, let since = self.since,
            let first = self.inspection["earliest"]?.time
        else { return nil }
        let unit = Nanoseconds.milliseconds(1)
        let earliest = max(since, first, now.before(days * BackupLimits.day))
            .after(unit - 1).rounded(downTo: unit)
        let latest = self.inspection["latest"]?.time?.rounded(downTo: unit) ?? earliest
        return earliest...max(earliest, latest)
    }

    /// Returns the members of a job specification that identify this archive.
    func jobSpec(_ kind: String, _ settings: BackupSettings) -> JSONValue {
        [
            "kind": .string(kind), "region": .string(self.region), "table": .string(self.name),
            "tableId": .string(self.tableID), "archive": .integer(self.id),
            "folder": .string(settings.folder(archive: self.id, in: self.region)),
        ]
    }
}

extension ArchiveRecord {
    var saved: JSONValue {
        [
            "id": .integer(self.id), "region": .string(self.region), "table": self.table,
            "days": .count(self.days), "since": .nanoseconds(self.since), "survey": self.inspection,
            "isEnded": .bool(self.isEnded),
        ]
    }

    init?(saved: JSONValue) {
        // Only an explicit null means that PITR is off, which deletes the archive.
        guard let id = saved["id"]?.uint64, let table = saved["table"],
            saved["days"] == JSONValue.null || saved["days"]?.uint64 != nil
        else { return nil }
        self.init(id: id, region: saved.text("region"), table: table)
        self.days = saved["days"]?.uint64.map { min($0, BackupLimits.recoveryDays) }
        self.since = saved["since"]?.time
        self.inspection = saved["survey"] ?? [:]
        self.isEnded = saved["isEnded"] == true
    }
}
