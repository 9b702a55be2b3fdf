import JSON
import Primitives

/// Something that a client has begun and a job carries out.
struct Work: Equatable, Sendable {
    enum Kind: String, CaseIterable {
        case backup, restore, export, `import`, bulk
    }

    let id: UInt64
    let kind: Kind
    let region: String
    /// Of a restore and an import the new one.
    let table: String
    let arn: String
    /// Nil until the nodes have made the new table.
    var tableID: String?
    /// The body of BeginLoad, where it makes a table.
    var creation: JSONValue?
    /// The members of its job's order, but for folders and target; `source` has its region.
    var order: JSONValue = [:]
    /// What it reads or writes in the vault, and keeps from being deleted.
    var archive: UInt64?
    var backup: UInt64?
    /// For people.
    var origin: String?
    /// What its description has from the start.
    var description: JSONValue = [:]
    /// Of all that a request with the same client token must repeat.
    var fingerprint: UInt64 = 0

    var attempts: UInt64 = 0
    var isCancelled = false
    var endedAt: WallTime?
    var result: JSONValue?
    /// `code` and `message`.
    var failure: JSONValue?
    /// It has failed, and its new table is still to be deleted.
    var isAbandoning = false

    var startedAt: WallTime { WallTime(nanoseconds: self.id &* 1_000) }
    var isEnded: Bool { self.endedAt != nil }
    var isOpening: Bool { self.creation != nil && self.tableID == nil && !self.isEnded }

    /// Why it has failed, also where its job went on to its end.
    var reason: JSONValue? {
        guard let result = self.result, let code = result.given("FailureCode") else {
            return self.failure
        }
        return ["code": code, "message": .string(result.text("FailureMessage"))]
    }

    /// One of the cluster's events.
    var news: String {
        let subject =
            switch self.kind {
            case .backup, .export: "the \(self.kind) of \(self.table) in \(self.region)"
            case .restore, .import: "the \(self.kind) into \(self.table) in \(self.region)"
            case .bulk: "the bulk put into \(self.table) in \(self.region)"
            }
        guard let reason = self.reason else { return subject + " is done" }
        if self.isCancelled { return subject + " is cancelled" }
        return "\(subject) has failed: \(reason.text("code")): \(reason.text("message"))"
    }
}

extension Work {
    var saved: JSONValue {
        [
            "id": .integer(self.id), "kind": .string(self.kind.rawValue),
            "region": .string(self.region), "table": .string(self.table), "arn": .string(self.arn),
            "tableId": .text(self.tableID), "creation": self.creation ?? .null, "order": self.order,
            "archive": .count(self.archive), "backup": .count(self.backup),
            "origin": .text(self.origin), "description": self.description,
            "fingerprint": .integer(self.fingerprint), "attempts": .integer(self.attempts),
            "isCancelled": .bool(self.isCancelled), "endedAt": .nanoseconds(self.endedAt),
            "result": self.result ?? .null, "failure": self.failure ?? .null,
            "isAbandoning": .bool(self.isAbandoning),
        ]
    }

    init?(saved: JSONValue) {
        guard let id = saved["id"]?.uint64, let kind = Kind(rawValue: saved.text("kind")) else {
            return nil
        }
        self.init(
            id: id,
            kind: kind,
            region: saved.text("region"),
            table: saved.text("table"),
            arn: saved.text("arn")
        )
        self.tableID = saved["tableId"]?.string
        self.creation = saved.given("creation")
        self.order = saved["order"] ?? [:]
        // A stranger's snapshot must not choose where a job reads and writes.
        guard self.order["folder"] == nil, self.order["source"]?["folder"] == nil else {
            return nil
        }
        self.archive = saved["archive"]?.uint64
        self.backup = saved["backup"]?.uint64
        self.origin = saved["origin"]?.string
        self.description = saved["description"] ?? [:]
        self.fingerprint = saved["fingerprint"]?.uint64 ?? 0
        self.attempts = saved["attempts"]?.uint64 ?? 0
        self.isCancelled = saved["isCancelled"] == true
        self.endedAt = saved["endedAt"]?.time
        self.result = saved.given("result")
        self.failure = saved.given("failure")
        self.isAbandoning = saved["isAbandoning"] == true
    }
}
