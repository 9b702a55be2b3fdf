import CommandKit
public import ControlAPI
import EventLoop
public import ExperimentMetrics
public import History
import JSON
import OperatingSystem
import RunReports

/// Groups the conflicts of a running cluster by cause, using the requests that are known.
public enum ConflictCauseAnalysis {
    /// A history of requests, and a sentence about what it lacks, if it is incomplete.
    public typealias Requests = (log: ExperimentRunLog, names: HistoryStringTable, caveat: String?)

    /// The number of conflicts to group, unless `--limit` is higher.
    public static let groupedMax = 2_000
    /// A recording of this size takes a few seconds to read.
    private static let recordingBytesMax = 256 << 20

    /// Groups the conflicts with the help of the cluster's recording.
    public static func explain(_ report: SupervisorAPI.WriteConflictList, recording path: String)
        -> SupervisorAPI.ConflictCauses
    {
        guard !report.conflicts.isEmpty else { return self.explain(report, by: nil) }
        do throws(ClusterError) {
            let (log, names) = try self.readRecording(HistoryRecordingFiles(clients: path))
            return self.explain(report, by: (log, names, nil))
        } catch {
            var causes = self.explain(report, by: nil)
            causes.notes.append("expressions are unknown: \(error.message)")
            return causes
        }
    }

    /// Groups the conflicts, except the uncertain ones; without requests, by their items alone.
    public static func explain(_ report: SupervisorAPI.WriteConflictList, by requests: Requests?)
        -> SupervisorAPI.ConflictCauses
    {
        var result = SupervisorAPI.ConflictCauses()
        let listed = report.conflicts
        var losses = listed.filter { $0.uncertainty == nil }.map(Self.classifyLostWrite)
        if report.available ?? report.total > listed.count {
            result.notes.append(
                "grouped from the latest \(listed.count) conflicts; --limit includes more"
            )
        }
        for reason in Set(listed.compactMap(\.uncertainty)).sorted() {
            let count = listed.count { $0.uncertainty == reason }
            result.notes.append(
                "\(DisplayFormat.pluralize(count, "uncertain conflict")): \(reason)"
            )
        }
        let isComplete =
            report.total == losses.count && report.silent.isEmpty && !report.forgotten
            && report.caveats == nil
        if isComplete, losses.isEmpty { (result.discarded, result.isDiscardedExact) = (0, true) }
        if let (log, names, caveat) = requests, !losses.isEmpty {
            let (recorded, unmatched, discarded) = log.explainConflicts(losses, names: names)
            result.discarded = discarded.value.map { Int($0) }
            result.isDiscardedExact = isComplete && discarded.caveat == nil && caveat == nil
            losses = recorded + unmatched
            if let caveat { result.notes.append(caveat) }
            if !unmatched.isEmpty {
                let count = DisplayFormat.pluralize(unmatched.count, "conflict")
                result.notes.append("no acknowledged request is known for \(count)")
            }
        }
        let causes = WriteLossCause.groupLosses(losses)
        result.causes = RunReport.LossCause.list(causes).map { JSONValue(encoding: $0) }
        result.causeCount = causes.count
        return result
    }

    /// Classifies a conflict by its two items alone.
    private static func classifyLostWrite(_ conflict: SupervisorAPI.WriteConflictInfo)
        -> ExplainedWriteLoss
    {
        let kind: WriteLossReason.Kind =
            switch (conflict.loser.kind, conflict.winner.kind) {
            case ("delete", "delete"): .equalDeletes
            case ("delete", _): .delete
            case (_, "delete"): .writeToDelete
            default: conflict.hasEqualItems ? .equalItems : .write
            }
        let key = (conflict.key.members ?? []).map { self.formatKeyAttribute($0.value) }
        var loss = ExplainedWriteLoss(table: conflict.table, key: key.joined(separator: "|"), kind)
        if conflict.hasBothItems { loss.attributes = conflict.differences.map(\.attribute) }
        let timestamp = HistoryTimestamp(UInt64(conflict.loser.time) ?? 0, conflict.loser.rank)
        loss.conflict = (conflict.id, timestamp)
        return loss
    }

    /// A key attribute in a history's notation.
    private static func formatKeyAttribute(_ value: JSONValue) -> String {
        if let binary = value["B"]?.string { return AttributeFormatter.hexadecimal(base64: binary) }
        return ((value["S"] ?? value["N"])?.string ?? "").unicodeScalars
            .map { $0 == "|" ? "%7C" : $0 == "%" ? "%25" : String($0) }.joined()
    }

    /// Reads the files of a growing recording up to one time, so that they agree with each other.
    private static func readRecording(_ recording: HistoryRecordingFiles) throws(ClusterError) -> (
        ExperimentRunLog, HistoryStringTable
    ) {
        let (parts, now) = (recording.parts, readClock(CLOCK_MONOTONIC))
        guard parts.map(Files.size).reduce(0, +) <= self.recordingBytesMax else {
            throw ClusterError(
                "the recording exceeds \(self.recordingBytesMax >> 20) MiB",
                hint: ""
            )
        }
        var log = ExperimentRunLog(host: .gateway)
        var former: HistoryReader?
        for part in parts {
            var reader = former.map(HistoryReader.init(continuing:)) ?? HistoryReader()
            var cut = HistoryEndTimeFilter(at: now)
            do {
                let bytes = try Files.read(part)
                for start in stride(from: 0, to: bytes.count, by: 1 << 20) {
                    var events: [HistoryEvent] = []
                    try reader.parseChunk(Array(bytes[start...].prefix(1 << 20))) {
                        (event, _) throws(HistoryError) in events.append(event)
                    }
                    for event in events where cut.shouldKeep(event) {
                        try log.addEvent(event, names: reader.names)
                    }
                }
            } catch {
                throw ClusterError("cannot read \(part): \(error)", hint: "")
            }
            // A node that has just started has not written its header yet.
            if reader.line > 0 { former = reader }
        }
        guard let former else {
            throw ClusterError("\(recording.folder) has no recording", hint: "")
        }
        return (log, former.names)
    }
}

extension SupervisorAPI.WriteConflictInfo {
    public var hasBothItems: Bool { self.winner.kind == "put" && self.loser.kind == "put" }
    public var hasEqualItems: Bool { self.hasBothItems && self.differences.isEmpty }
}
