import CommandKit
import EventLoop
import ExperimentMetrics
import History
import JSON
import Primitives
import Redaction

/// Builds the lines of `lost-writes.jsonl`, and counts the values that they lack.
@MainLoop final class LostWriteEncoder {
    private var bodies: WriteBodyIndex
    private let finalItems: FinalItemReader
    /// The report's time zero on the history's clock, and the wall clock's lead over that clock.
    private let origin: Nanoseconds
    private let wallOffset: UInt64
    /// The number of lines that lack a value, by field and reason.
    private(set) var gaps: [String: Int] = [:]
    private(set) var incompleteCount = 0
    private(set) var redactedCount = 0
    private let redactor: Redactor
    private var size = 0

    /// Each line repeats its winner and its item, so the export can outgrow the log of requests.
    private static let bytesMax = 4 << 30
    private static let unlogged = "the log of requests lacks it; that log holds at most 1 GiB"

    init(
        bodies: WriteBodyIndex,
        finalItems: FinalItemReader,
        origin: Nanoseconds,
        now: Nanoseconds,
        redactor: Redactor
    ) {
        self.redactor = redactor
        (self.bodies, self.finalItems, self.origin) = (bodies, finalItems, origin)
        self.wallOffset = LocalTimeFormat.now &- now
    }

    func encodeLine(_ write: DiscardedWrite) async -> [UInt8] {
        let logged = self.bodies.readWrite(write.operation.id)
        let key = logged?.decodeKey(write.key)
        var line: JSONValue = [
            "table": .string(write.table), "keyText": .string(write.key),
            "kind": write.isLost ? "lost" : "discarded", "fate": .string(write.outcome.word),
            "cause": write.cause.map { .string($0.rawValue) } ?? .null,
        ]
        line["key"] = key
        line = line.addingMembers(self.encodeOperation(write.operation, logged: logged))
        var missing: JSONValue = logged == nil ? ["request": .string(Self.unlogged)] : [:]
        if self.size < Self.bytesMax {
            missing["winner"] = self.addWinner(of: write, to: &line).map(JSONValue.string)
            missing["finalItem"] = await self.addFinalItem(of: write, key: key, to: &line)
                .map(JSONValue.string)
        } else {
            for field in ["winner", "finalItem"] { missing[field] = "the export exceeds 4 GiB" }
        }
        if let members = missing.members, !members.isEmpty {
            line["unavailable"] = missing
            self.incompleteCount += 1
            for gap in members {
                self.gaps["\(gap.name): \(gap.value.string ?? "")", default: 0] += 1
            }
        }
        var shown = self.redactor.redact(line)
        for name in ["kind", "fate", "cause"] { shown[name] = line[name] }
        if shown != line { self.redactedCount += 1 }
        let bytes = shown.serialized() + [UInt8(ascii: "\n")]
        self.size += bytes.count
        return bytes
    }

    /// Returns the reason if the winner's request is unavailable.
    private func addWinner(of write: DiscardedWrite, to line: inout JSONValue) -> String? {
        guard case .overwritten(_, let region) = write.outcome else {
            line["winner"] = JSONValue.null
            return nil
        }
        guard let winner = write.winner else {
            line["winner"] = ["region": .string(region)]
            return "its version matches no recorded request"
        }
        let logged = self.bodies.readWrite(winner.id)
        line["winner"] = self.encodeOperation(winner, logged: logged)
        return logged == nil ? Self.unlogged : nil
    }

    /// Returns the reason if the item is unavailable.
    private func addFinalItem(of write: DiscardedWrite, key: JSONValue?, to line: inout JSONValue)
        async -> String?
    {
        guard let key else { return "the types of its key are unknown" }
        var (table, region) = (write.table, write.operation.region)
        if case .overwritten(_, let winning) = write.outcome { region = winning }
        if case .abandoned(let successor) = write.outcome { table = successor }
        switch await self.finalItems.readItem(key, of: table, preferring: region) {
        case .unavailable(let reason): return reason
        case .read(let item, let region):
            line["finalItem"] = item
            line["finalItemFrom"] = ["table": .string(table), "region": .string(region)]
            return nil
        }
    }

    private func encodeOperation(_ operation: DiscardedWrite.Operation, logged: LoggedWrite?)
        -> JSONValue
    {
        let date = { JSONValue.string(RunMetadata.isoTime($0 &+ self.wallOffset)) }
        let time = Int64(operation.acknowledgedAt ?? operation.sentAt) - Int64(self.origin)
        let json: JSONValue = [
            "region": .string(operation.region),
            "service": operation.caller.map(JSONValue.string) ?? .null,
            "at": JSONValue(encoding: Double(time / 1_000) / 1e6), "sentAt": date(operation.sentAt),
            "acknowledgedAt": operation.acknowledgedAt.map(date) ?? .null,
        ]
        guard let logged, let call = self.bodies.firstID(of: operation.id) else { return json }
        return json.addingMembers([
            "api": .string(logged.api), "call": .integer(call),
            "operation": .string(logged.operation), "request": logged.request,
        ])
    }
}
