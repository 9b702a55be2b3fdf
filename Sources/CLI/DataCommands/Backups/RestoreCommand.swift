import CommandKit
import ControlAPI
import JSON
import Primitives
import UserText

/// `atoll backup restore`: a new table, perhaps its replicas, and what is left to do.
struct RestoreCommand {
    let context: DataCommandContext

    private var command: ParsedCommand { self.context.command }
    private var reporter: CommandReporter { self.context.reporter }

    func run() throws(ClusterError) {
        try self.context.check(
            regions: self.command.values("--target-region") + self.command.values("--replica")
        )
        let point = try RestorePoint(self.context)
        let region = self.command.value("--target-region") ?? point.region
        let others = self.context.regions.filter { $0 != region }
        guard self.context.isServing(region) else {
            let state = self.context.regions.contains(region) ? "is unavailable" : "was removed"
            throw ClusterError(
                "\(region) \(state), so no table can be created there",
                hint: "Its backups are safe; restore them elsewhere: --target-region REGION"
            )
        }
        let source = try? self.context.table(point.table, among: [region] + others)
        if source == nil, self.command.has("--with-replicas") {
            throw ClusterError(
                "cannot determine the replica regions of \(point.table)",
                hint: "Specify them: --replica REGION --replica REGION"
            )
        }
        let wanted =
            self.command.values("--replica")
            + (self.command.has("--with-replicas") ? source?.regions ?? [] : [])
        let replicas = others.filter(wanted.contains)
        let name = try self.freeTableName(for: point.table, in: [region] + replicas)

        self.reporter.printText("restoring \(point.text)")
        let stopwatch = Stopwatch()
        let arn = try self.begin(point, as: name, in: region)
        let job = try self.context.awaitJobSuccess(arn, activity: "restoring \(name)")
        let result = job.result ?? .null
        // The latest restorable time of an unavailable region may be long ago.
        let reached = point.restoreTime == nil ? " as of " + BackupsView.time(job.momentNs) : ""
        let amount = BackupsView.amount(items: result["items"]?.int, bytes: result["bytes"]?.uint64)
        self.reporter.printText(
            "\(self.reporter.style.bold(name)) in \(region): \(amount)\(reached), "
                + stopwatch.text(result["items"]?.int ?? 0)
        )
        var json: JSONValue = [
            "table": .string(name), "region": .string(region), "sourceTable": .string(point.table),
            "sourceRegion": .string(point.region), "momentNs": result["moment"] ?? .null,
            "items": result["items"] ?? .null, "bytes": result["bytes"] ?? .null,
            "elapsedMs": stopwatch.milliseconds,
        ]
        json["item"] = self.showConflictItem(of: point, in: name, region)
        json["replicas"] = .array(try self.addReplicas(replicas, to: name, in: region))
        let left = UnrestoredSettings(point, source, self.context, name: name, regions: [region] + replicas)
        json["notRestored"] = left.json
        self.reporter.printText(left.text(self.reporter.style))
        self.reporter.printText("to query it: " + self.context.selectCommand(for: name, in: region))
        self.reporter.printResult(json)
    }

    /// Returns a table name that is unused in all of the regions.
    private func freeTableName(for source: String, in regions: [String]) throws(ClusterError) -> String {
        for count in 1... {
            let name =
                self.command.value("--name")
                ?? source.prefix(240) + "-restored" + (count > 1 ? "-\(count)" : "")
            let taken = try regions.map { region throws(ClusterError) in
                try self.context.describe(name, in: region)?.region
            }
            guard let region = taken.compactMap({ $0 }).first else { return name }
            guard !self.command.has("--name") else {
                throw ClusterError(
                    "table \(name) already exists in \(region)",
                    hint: "A restore creates a new table, as on AWS. Choose another name."
                )
            }
        }
        preconditionFailure("there are fewer tables than numbers")
    }

    /// Starts the restore and returns the new table's ARN.
    private func begin(
        _ point: RestorePoint,
        as name: String,
        in region: String
    ) throws(ClusterError) -> String {
        var request: JSONValue = ["TargetTableName": .string(name)]
        if region != point.region { request["SSESpecificationOverride"] = ["Enabled": false] }
        if let backup = point.backup {
            request["BackupArn"] = .string(backup.arn)
        } else {
            request["SourceTableArn"] = .string(
                "arn:aws:dynamodb:\(point.region):\(OwnAccount.id):table/\(point.table)"
            )
            request["RestoreDateTime"] = point.restoreTime.map { .number(RestoreTimeFormat.seconds($0)) }
            request["UseLatestRestorableTime"] = point.restoreTime == nil ? true : nil
        }
        try Interrupt.check()
        let see = "See \(self.context.commandLine("backups"))"
        let response = try self.context.call(
            point.backup == nil ? "RestoreTableToPointInTime" : "RestoreTableFromBackup",
            request,
            in: region,
            hints: [
                "InvalidRestoreTimeException": see, "BackupInUseException": see,
                "": "The restore may still complete; check \(self.context.commandLine("backups")). To "
                    + "use another region: --target-region",
            ]
        )
        return response["TableDescription"]?.text("TableArn") ?? ""
    }

    /// Shows the conflict's item in the restored table, so the user can verify the restore time.
    private func showConflictItem(of point: RestorePoint, in name: String, _ region: String) -> JSONValue? {
        guard let conflict = point.conflict, conflict.table == point.table else { return nil }
        let key = conflict.key
        let request: JSONValue = ["TableName": .string(name), "Key": key, "ConsistentRead": true]
        guard let response = try? self.context.send("GetItem", request, in: region).get() else {
            return nil
        }
        let item = response["Item"]
        let names = conflict.differences.map(\.attribute)
        let values = names.filter { key[$0] == nil }.prefix(6).map { name in
            item?[name].map { "\(name)=\(KeyText.value($0))" } ?? "no \(name)"
        }
        var text = "  \(KeyText.key(key)) " + (item == nil ? "did not exist yet" : "existed")
        if item != nil, !values.isEmpty { text += ", with " + values.joined(separator: " ") }
        self.reporter.printText(Escape.terminal(text, max: .max))
        if item != nil, item == conflict.winner.item || item == conflict.loser.item {
            let warning =
                "  this equals one of the conflicting writes; if the item differed before, use "
                + "--to with an earlier time"
            self.reporter.printText(self.reporter.style.yellow(warning))
        }
        return item ?? .null
    }

    /// Adds replicas one at a time, as DynamoDB requires.
    private func addReplicas(
        _ replicas: [String],
        to name: String,
        in region: String
    ) throws(ClusterError) -> [JSONValue] {
        var added: [JSONValue] = []
        for (index, replica) in replicas.enumerated() {
            let stopwatch = Stopwatch()
            do throws(ClusterError) {
                try self.addReplica(replica, to: name, in: region)
            } catch {
                let begun = (try? self.context.describe(name, in: region))?.regions ?? []
                let later = replicas[index...].filter { !begun.contains($0) }.map {
                    "\n    " + UnrestoredSettings.addReplicaCommand($0, of: name, in: region, self.context)
                }
                throw ClusterError(
                    "\(name) is restored, but its replica in \(replica) is not ready: "
                        + error.message,
                    hint: "See \(self.context.commandLine("status"))"
                        + (later.isEmpty ? "" : "; not started:" + later.joined())
                )
            }
            self.reporter.printText("  its replica in \(replica) is active, \(stopwatch.text())")
            added.append(["region": .string(replica), "elapsedMs": stopwatch.milliseconds])
        }
        return added
    }

    private func addReplica(_ replica: String, to name: String, in region: String) throws(ClusterError) {
        let stopwatch = Stopwatch()
        let table = try self.context.describe(name, in: region)?.json
        try self.context.call(
            "UpdateTable",
            [
                "TableName": .string(name),
                "ReplicaUpdates": [ReplicaCreation.action(in: replica, of: table)],
            ],
            in: region
        )
        let isActive = try self.context.wait { () throws(ClusterError) -> Bool? in
            self.reporter.showProgress("backfilling its replica in \(replica), \(stopwatch.text())")
            guard let home = try self.context.describe(name, in: region)?.json else {
                throw ClusterError("the table was deleted", hint: "")
            }
            let states = [
                home.text("TableStatus"),
                home.list("Replicas").first { $0.text("RegionName") == replica }?
                    .text("ReplicaStatus"),
                try self.context.describe(name, in: replica)?.json.text("TableStatus"),
            ]
            return states.allSatisfy { $0 == "ACTIVE" } ? true : nil
        }
        if isActive == nil {
            throw ClusterError("interrupted; the backfill continues in the cluster", hint: "")
        }
    }
}
