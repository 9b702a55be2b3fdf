import JSON
import Primitives

/// A table in one region whose changes go to the vault, and what is known of that archive.
struct ArchiveRecord: Equatable, Sendable {
    let id: UInt64
    let region: String
    /// As DescribeTable last had it.
    var table: JSONValue
    /// How far back recovery is to reach; nil while it is off.
    var days: UInt64?
    /// No window begins before; nil until the first copy is made.
    var since: WallTime?
    /// What the last job has said of it: `earliest`, `latest`, `bytes`, `copies`, `limitedBy`.
    var survey: JSONValue = [:]
    /// Nodes write to it no more; it stays for those who read it.
    var isEnded = false

    var name: String { self.table.text("TableName") }
    var tableID: String { self.table.text("TableId") }
    var isContinuous: Bool { self.days != nil }

    /// The moments that the vault is known to have; whole milliseconds, as clients are told.
    func window(at now: WallTime) -> ClosedRange<WallTime>? {
        guard let days = self.days, let since = self.since,
            let first = self.survey["earliest"]?.time
        else { return nil }
        let unit = Nanoseconds.milliseconds(1)
        let earliest = max(since, first, now.before(days * BackupLimits.day))
            .after(unit - 1).rounded(downTo: unit)
        let latest = self.survey["latest"]?.time?.rounded(downTo: unit) ?? earliest
        return earliest...max(earliest, latest)
    }

    /// The members of an order that name it.
    func order(_ kind: String, _ settings: BackupSettings) -> JSONValue {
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
            "days": .count(self.days), "since": .nanoseconds(self.since), "survey": self.survey,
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
        self.survey = saved["survey"] ?? [:]
        self.isEnded = saved["isEnded"] == true
    }
}
