public import JSON
public import Primitives

/// What the service's API cannot tell.
extension Backups {
    /// The windows, backups and jobs of a table and a region, or of all; the oldest first.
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
            "vault": .string(self.settings.vault), "limitBytes": .integer(self.settings.bytesMax),
            "windows": list(windows.map { self.entry($0, at: now) }),
            "backups": list(self.backups.map { self.entry($0, at: now) }),
            "jobs": list(self.works.all.map { self.entry($0) }),
        ]
    }

    private func entry(_ record: ArchiveRecord, at now: WallTime) -> JSONValue {
        let window = record.window(at: now)
        let entry: JSONValue = [
            "region": .string(record.region), "table": .string(record.name),
            "tableId": .string(record.tableID), "days": .count(record.days),
            "earliestNs": .nanoseconds(window?.lowerBound),
            "latestNs": .nanoseconds(window?.upperBound),
            "trouble": .text(self.archives.trouble(of: record)),
            "folder": .string(self.settings.folder(archive: record.id, in: record.region)),
        ]
        return entry.adding(record.survey.only("bytes copies limitedBy"))
            .adding(["bytes": .null, "copies": .null, "limitedBy": .null])
    }

    private func entry(_ backup: BackupRecord, at now: WallTime) -> JSONValue {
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

    private func entry(_ work: Work) -> JSONValue {
        let status =
            if !work.isEnded {
                self.works.isRunning(work.id) ? "running" : "waiting"
            } else {
                work.isCancelled ? "cancelled" : work.reason == nil ? "done" : "failed"
            }
        let moment = work.result?["moment"] ?? work.order["source"]?["moment"]
        return [
            "id": .string(String(work.id)), "kind": .string(work.kind.rawValue),
            "region": .string(work.region), "table": .string(work.table), "arn": .string(work.arn),
            "source": .text(work.origin), "status": .string(status),
            "attempts": .integer(work.attempts), "startedNs": .nanoseconds(work.startedAt),
            "endedNs": .nanoseconds(work.endedAt), "momentNs": .nanoseconds(moment?.time),
            "progress": self.works.progress(of: work.id) ?? .null, "result": work.result ?? .null,
            "failure": work.reason ?? .null,
        ]
    }
}
