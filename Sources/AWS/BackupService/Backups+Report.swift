public import JSON
public import Primitives

/// Status details that DynamoDB's API does not expose.
extension Backups {
    /// Lists PITR windows, backups and jobs, oldest first, optionally filtered by table and region.
    public func report(table: String?, region: String?, at now: WallTime) -> JSONValue {
        func list(_ entries: [JSONValue]) -> JSONValue {
            .array(
                entries.filter {
                    (table == nil || table == $0.text("table"))
                        && (region == nil || region == $0.text("region"))
                }
            )
        }
        let windows = self.archives.records.filter(\.isContinuous)
        return [
            "vault": .string(self.settings.backupStore), "limitBytes": .integer(self.settings.bytesMax),
            "windows": list(windows.map { self.reportEntry($0, at: now) }),
            "backups": list(self.backups.map { self.reportEntry($0, at: now) }),
            "jobs": list(self.tasks.all.map { self.reportEntry($0) }),
        ]
    }

    private func reportEntry(_ record: ArchiveRecord, at now: WallTime) -> JSONValue {
        let window = record.window(at: now)
        let entry: JSONValue = [
            "region": .string(record.region), "table": .string(record.name),
            "tableId": .string(record.tableID), "days": .count(record.days),
            "earliestNs": .nanoseconds(window?.lowerBound),
            "latestNs": .nanoseconds(window?.upperBound),
            "trouble": .text(self.archives.lastError(of: record)),
            "folder": .string(self.settings.folder(archive: record.id, in: record.region)),
        ]
        return entry.adding(record.inspection.selecting("bytes copies limitedBy"))
            .adding(["bytes": .null, "copies": .null, "limitedBy": .null])
    }

    private func reportEntry(_ backup: BackupRecord, at now: WallTime) -> JSONValue {
        let copy = backup.copy ?? [:]
        return [
            "region": .string(backup.region), "table": .string(backup.tableName),
            "name": .string(backup.name), "arn": .string(backup.arn), "type": .string(backup.type),
            "status": .string(backup.status(at: now, self.settings)),
            "momentNs": .nanoseconds(copy["moment"]?.time),
            "expiresNs": .nanoseconds(backup.expiresAt), "items": .count(copy["items"]?.uint64),
            "bytes": .count(copy["bytes"]?.uint64),
            "folder": .string(self.settings.folder(backup: backup.id, in: backup.region)),
        ]
    }

    private func reportEntry(_ task: BackupTask) -> JSONValue {
        let status =
            if !task.isEnded {
                self.tasks.isRunning(task.id) ? "running" : "waiting"
            } else {
                task.isCancelled ? "cancelled" : task.failureReason == nil ? "done" : "failed"
            }
        let time = task.result?["moment"] ?? task.spec["source"]?["moment"]
        return [
            "id": .string(String(task.id)), "kind": .string(task.kind.rawValue),
            "region": .string(task.region), "table": .string(task.table), "arn": .string(task.arn),
            "source": .text(task.origin), "status": .string(status),
            "attempts": .integer(task.attempts), "startedNs": .nanoseconds(task.startedAt),
            "endedNs": .nanoseconds(task.endedAt), "momentNs": .nanoseconds(time?.time),
            "progress": self.tasks.progress(of: task.id) ?? .null, "result": task.result ?? .null,
            "failure": task.failureReason ?? .null,
        ]
    }
}
