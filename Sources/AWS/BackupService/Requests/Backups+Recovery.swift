import AWSProtocols
import JSON
import Primitives

/// Continuous backups.
extension Backups {
    /// Answers when the window has begun.
    mutating func updateRecovery(_ call: inout BackupCall, at now: WallTime) throws(CallStep)
        -> JSONValue
    {
        let table = try call.namedTable()
        let name = table.text("TableName")
        let wish = call.input["PointInTimeRecoverySpecification"] ?? [:]
        guard wish["PointInTimeRecoveryEnabled"] == true else {
            if let record = self.archives.live(of: table, in: call.region) {
                self.archives.keep(record.id, days: nil, at: now)
            }
            return Self.recovery(nil, at: now)
        }
        guard table["TableStatus"] != "DELETING" else { throw .noTable(name) }
        guard table["TableStatus"] != "CREATING" else {
            throw .refusal(
                "ContinuousBackupsUnavailableException",
                "Backups are being enabled for the table: \(name). Please retry later"
            )
        }
        if call.made == nil {
            let fresh = self.newID(at: now)
            let id = self.archives.open(for: table, in: call.region, or: fresh)
            let days = wish.size("RecoveryPeriodInDays").map { UInt64($0) }
            self.archives.keep(id, days: days ?? BackupLimits.recoveryDays, at: now)
            call.made = id
        }
        let record = self.archives.live(of: table, in: call.region)
        if let record, record.isContinuous, record.since == nil {
            if let text = self.archives.refusal(of: record.id) {
                self.archives.keep(record.id, days: nil, at: now)
                throw .refusal("ValidationException", text)
            }
            try call.wait(at: now)
        }
        return Self.recovery(record, at: now)
    }

    mutating func describeRecovery(_ call: BackupCall, at now: WallTime) throws(CallStep)
        -> JSONValue
    {
        let record = self.archives.live(of: try call.namedTable(), in: call.region)
        if let record { try self.survey(record, for: call, at: now) }
        return Self.recovery(record, at: now)
    }

    /// Waits until the window of an archive is known as it was when a call began.
    mutating func survey(_ record: ArchiveRecord, for call: BackupCall, at now: WallTime)
        throws(CallStep)
    {
        guard record.since != nil, !self.archives.survey(record.id, since: call.beganAt) else {
            return
        }
        try call.wait(at: now)
    }

    private static func recovery(_ record: ArchiveRecord?, at now: WallTime) -> JSONValue {
        var recovery: JSONValue = [
            "PointInTimeRecoveryStatus": record?.days == nil ? "DISABLED" : "ENABLED"
        ]
        recovery["RecoveryPeriodInDays"] = record?.days.map { .integer($0) }
        if let window = record?.window(at: now) {
            recovery["EarliestRestorableDateTime"] = .seconds(window.lowerBound)
            recovery["LatestRestorableDateTime"] = .seconds(window.upperBound)
        }
        return [
            "ContinuousBackupsDescription": [
                // Of every table; what can be switched off is the recovery to a point in time.
                "ContinuousBackupsStatus": "ENABLED", "PointInTimeRecoveryDescription": recovery,
            ]
        ]
    }
}

extension ClosedRange<WallTime> {
    /// The moment of this window that a client means; nil if there is none.
    ///
    /// Some SDKs send whole seconds, and those of the earliest moment stand for it.
    func moment(for time: WallTime) -> WallTime? {
        if self.contains(time) { return time }
        return time == self.lowerBound.rounded(downTo: .seconds(1)) ? self.lowerBound : nil
    }

    /// Up to a time, as far as leaders that live can make it reach.
    func extended(to time: WallTime) -> Self { self.lowerBound...Swift.max(self.upperBound, time) }
}
