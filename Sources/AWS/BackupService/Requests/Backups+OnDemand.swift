import JSON
import Primitives

/// Backups on demand.
extension Backups {
    /// Answers when the backup's moment is fixed, so that no later write of the client is in it.
    mutating func createBackup(_ call: inout BackupCall, at now: WallTime) throws(CallStep)
        -> JSONValue
    {
        let id = if let id = call.made { id } else { try self.beginBackup(call, at: now) }
        call.made = id
        guard let backup = self.backups.first(where: { $0.id == id }) else {
            let failure = self.works[id]?.failure ?? [:]
            let (code, message) = (failure.text("code"), failure.text("message"))
            if code == "ValidationException" { throw .refusal(code, message) }
            throw code.hasSuffix("NotFoundException")
                ? .noTable(ARN.table(call.input.text("TableName")))
                : .internalError("The backup has failed: " + message)
        }
        if backup.copy == nil { try call.wait(at: now) }
        return ["BackupDetails": backup.details("CREATING")]
    }

    private mutating func beginBackup(_ call: BackupCall, at now: WallTime) throws(CallStep)
        -> UInt64
    {
        let table = try call.namedTable()
        let name = table.text("TableName")
        guard table["TableStatus"] != "CREATING" else { throw .noTable(name) }
        guard table["TableStatus"] != "DELETING" else {
            throw .refusal("TableInUseException", "Table is being deleted: \(name)")
        }
        if !call.isOfArchival {
            try self.checkKey(of: table, at: now)
            guard table["ArchivalSummary"] == nil else {
                throw .refusal("TableInUseException", "Table is archived: \(name)")
            }
        }
        let question = NodeQuestion("DescribeTimeToLive", table.only("TableName"), in: call.region)
        guard let answer = try call.answer(to: question) else { throw .silence(call.region) }
        let count = self.backups.count { $0.region == call.region && !$0.isOfSystem }
        guard count < BackupLimits.backupsMax else {
            throw .refusal(
                "LimitExceededException",
                "A region keeps \(BackupLimits.backupsMax) backups at most; delete one first"
            )
        }
        var backup = BackupRecord(
            id: self.newID(at: now),
            region: call.region,
            name: call.input.text("BackupName"),
            isOfSystem: false,
            table: table
        )
        if let life = answer["TimeToLiveDescription"], life["TimeToLiveStatus"] != "DISABLED" {
            backup.timeToLive = life
        }
        let archive = self.archives.open(for: table, in: call.region, or: backup.id)
        self.begin(backup, of: archive)
        return backup.id
    }

    /// Refuses to read what a table holds, or held, while its key cannot be used.
    func checkKey(of table: JSONValue, at now: WallTime) throws(CallStep) {
        guard let key = table["SSEDescription"]?["KMSMasterKeyArn"]?.string,
            let loss = self.settings.keys.lasting(key)
        else { return }
        throw .refusal("ValidationException", loss.refusal(of: key).relayed(at: now))
    }

    /// As on the service, the region of the ARN counts for restores alone.
    func backup(of call: BackupCall, in region: String) throws(CallStep) -> BackupRecord {
        let arn = call.input.text("BackupArn")
        let key = ARN.key(arn)
        guard
            let found = self.backups.first(where: { $0.region == region && ARN.key($0.arn) == key })
        else { throw .refusal("BackupNotFoundException", "Backup not found: \(arn)") }
        return found
    }

    /// Refuses a backup that is being made or restored.
    func checkFree(_ backup: BackupRecord, _ call: BackupCall, _ use: String, at now: WallTime)
        throws(CallStep)
    {
        guard backup.status(at: now, self.settings) == "AVAILABLE" else {
            throw .refusal("BackupInUseException", "Backup is being created: \(backup.arn)")
        }
        guard let work = self.restore(from: backup) else { return }
        // Its client may have seen the table active a moment before its job ends.
        let answer = try call.answer(to: NodeQuestion(describing: work.table, in: work.region))
        if let answer, answer["Table"]?["TableStatus"] != "CREATING" { try call.wait(at: now) }
        throw .refusal("BackupInUseException", "Backup is being used to \(use): \(backup.arn)")
    }

    func describeBackup(_ call: BackupCall, at now: WallTime) throws(CallStep) -> JSONValue {
        let backup = try self.backup(of: call, in: call.region)
        return ["BackupDescription": backup.description(backup.status(at: now, self.settings))]
    }

    mutating func deleteBackup(_ call: BackupCall, at now: WallTime) throws(CallStep) -> JSONValue {
        let backup = try self.backup(of: call, in: call.region)
        if let end = backup.expiresAt {
            throw .request(
                "User is not allowed to delete the system backup with arn \(backup.arn). It will "
                    + "automatically expire on \(end.iso)"
            )
        }
        try self.checkFree(backup, call, "restore table", at: now)
        self.remove(backup)
        return ["BackupDescription": backup.description("DELETED")]
    }

    func listBackups(_ call: BackupCall, at now: WallTime) throws(CallStep) -> JSONValue {
        let input = call.input
        let lower = input["TimeRangeLowerBound"]?.clientTime ?? .zero
        let upper = input["TimeRangeUpperBound"]?.clientTime ?? WallTime(nanoseconds: .max)
        guard lower <= upper else {
            throw .refusal(
                "ValidationException",
                "One or more parameter values were invalid: Time range lower bound must be less "
                    + "than or equal to upper bound"
            )
        }
        let start = input["ExclusiveStartBackupArn"]?.string
        if let start, ARN.region(start) != call.region {
            throw .request("The supplied ExclusiveStartBackupArn does not match the region")
        }
        let type = input["BackupType"]?.string ?? "USER"
        let table = input["TableName"]?.string.map(ARN.table)
        let after = start.map(ARN.key) ?? ""
        let found = self.backups.filter {
            $0.region == call.region && (type == "ALL" || type == $0.type)
                && (table == nil || table == $0.tableName) && lower..<upper ~= $0.createdAt
        }.map { (key: ARN.key($0.arn), backup: $0) }.filter { $0.key > after }
        let page = found.sorted { $0.key < $1.key }.prefix(input.size("Limit") ?? .max)
            .map(\.backup)
        let summaries = page.map {
            $0.table.only("TableName TableId TableArn")
                .adding($0.details($0.status(at: now, self.settings)))
        }
        var answer: JSONValue = ["BackupSummaries": .array(summaries)]
        if page.count < found.count { answer["LastEvaluatedBackupArn"] = .text(page.last?.arn) }
        return answer
    }
}
