import AWSProtocols
import JSON
import Primitives

/// Restores: always into a new table, of the region that is asked.
extension Backups {
    mutating func restoreFromBackup(_ call: inout BackupCall, at now: WallTime) throws(CallStep)
        -> JSONValue
    {
        if call.made == nil {
            let region = try Self.sourceRegion(of: call, "BackupArn")
            let backup = try self.backup(of: call, in: region)
            let summary: JSONValue = [
                "SourceBackupArn": .string(backup.arn),
                "SourceTableArn": .string(backup.table.text("TableArn")),
                "RestoreDateTime": .seconds(backup.createdAt),
            ]
            var work = try self.newRestore(call, of: backup.table, summary, at: now)
            try self.checkFree(backup, call, "restore another table", at: now)
            work.backup = backup.id
            work.origin = backup.arn
            work.order["source"] = [
                "region": .string(region), "moment": backup.copy?["moment"] ?? .null,
            ]
            self.works.add(work)
            call.made = work.id
        }
        return try self.restored(call, at: now)
    }

    mutating func restoreToPointInTime(_ call: inout BackupCall, at now: WallTime) throws(CallStep)
        -> JSONValue
    {
        guard call.made == nil else { return try self.restored(call, at: now) }
        let region = try Self.sourceRegion(of: call, "SourceTableArn")
        let name = ARN.table(
            call.input["SourceTableArn"]?.string ?? call.input.text("SourceTableName")
        )
        guard self.settings.regions.contains(region) else { throw .noTable(name) }
        let answer = try call.answer(to: NodeQuestion(describing: name, in: region))
        let table = answer?["Table"]
        if answer != nil, table == nil { throw .noTable(name) }
        // Of a region that is down, what was last known stands.
        let record = self.archives.live(in: region).last {
            $0.name == name && (table == nil || table?.text("TableId") == $0.tableID)
        }
        guard let record else { throw .noRecovery(name) }
        if table == nil { try self.survey(record, for: call, at: now) }
        guard let known = record.window(at: now) else { throw .noRecovery(name) }
        // Unless it has just been looked at, the vault may have more than is known: the job tells.
        let isFinal = table == nil && self.archives.survey(record.id, since: call.beganAt)
        let window = isFinal ? known : known.extended(to: call.beganAt)
        let wanted = call.input["RestoreDateTime"]?.clientTime
        guard let moment = window.moment(for: wanted ?? window.upperBound) else {
            throw .refusal(
                "InvalidRestoreTimeException",
                "RestoreDateTime '\(wanted?.iso ?? "")' must be within EarliestRestorableDateTime "
                    + "'\(window.lowerBound.iso)' and LatestRestorableDateTime "
                    + "'\(window.upperBound.iso)' for table '\(name)'"
            )
        }
        let arn = record.table.text("TableArn")
        let summary: JSONValue = [
            "SourceTableArn": .string(arn), "RestoreDateTime": .seconds(moment),
        ]
        var work = try self.newRestore(call, of: table ?? record.table, summary, at: now)
        var source: JSONValue = ["region": .string(region), "moment": .nanoseconds(moment)]
        if wanted == nil { source["orEarlier"] = true }
        work.archive = record.id
        work.origin = arn
        work.order["source"] = source
        self.works.add(work)
        call.made = work.id
        return try self.restored(call, at: now)
    }

    private static func sourceRegion(of call: BackupCall, _ member: String) throws(CallStep)
        -> String
    {
        let region = ARN.region(call.input.text(member)) ?? call.region
        guard region == call.region || call.input.given("SSESpecificationOverride") != nil else {
            throw .request("sseSpecificationOverride must be provided for cross-region restores")
        }
        return region
    }

    private mutating func newRestore(
        _ call: BackupCall,
        of table: JSONValue,
        _ summary: JSONValue,
        at now: WallTime
    ) throws(CallStep) -> Work {
        try self.checkKey(of: table, at: now)
        var creation = try TableDefinition(table).creation(for: call.input)
        let name = call.input.text("TargetTableName")
        if let taken = try call.table(name) {
            guard let other = taken["RestoreSummary"] else { throw Self.exists(name) }
            let source = other["SourceBackupArn"]?.string.map { "backup: " + $0 }
            throw .refusal(
                "TableInUseException",
                "Table: \(name) is already being restored from "
                    + (source ?? "table: " + other.text("SourceTableArn"))
            )
        }
        try self.checkRoom(for: .restore, call, BackupLimits.restoresMax)
        let id = self.newID(at: now)
        let arn = ARN.of("table/" + name, in: call.region)
        var work = Work(id: id, kind: .restore, region: call.region, table: name, arn: arn)
        creation["Load"] = .string(String(id))
        creation["RestoreSummary"] = summary
        work.creation = creation
        return work
    }

    private static func exists(_ name: String) -> CallStep {
        .refusal("TableAlreadyExistsException", "Table already exists: \(name)")
    }

    private mutating func restored(_ call: BackupCall, at now: WallTime) throws(CallStep)
        -> JSONValue
    {
        let answer = try self.makeTable(for: call, at: now)
        guard answer.errorName != "ResourceInUseException" else {
            throw Self.exists(call.input.text("TargetTableName"))
        }
        guard answer.errorName == nil else { throw .reply(status: 400, answer) }
        return answer
    }
}
