import CommandKit
import JSON
import Primitives

/// Why a fault ended.
public enum FaultEnd: String, Sendable {
    case byItself, healed, restarted, withoutEffect, removed
}

/// One interval in which a fault is in the plan.
///
/// All times are on the loop's clock. The fault has no effect before ``startedAt`` or after
/// ``endedAt``, and its full effect from ``appliedAt`` to ``liftedAt``.
@MainLoop final class Occurrence {
    /// Counts from 1.
    let number: Int
    /// The name in timelines and histories: `f3`, then `f3.2`, `f3.3` and so on.
    let name: String
    let plannedStart: UInt64
    /// Nil if the occurrence lasts until a heal, or is a restart.
    let plannedEnd: UInt64?
    /// When the fault entered the plan.
    let startedAt: UInt64
    /// When the last affected process confirmed the start.
    var appliedAt: UInt64?
    /// When the fault left the plan.
    var liftedAt: UInt64?
    /// When the last affected process confirmed the end.
    var endedAt: UInt64?
    /// Why the start failed, or why killed nodes did not come back.
    var failure: FaultError?
    /// Whether the history has the start, and therefore needs the end.
    var isRecorded = false
    /// The affected nodes and regions, as of the last time that the fault was in the plan.
    var reach: (nodes: [Int], regions: [Int]) = ([], [])
    /// Opens when the start is complete, including any disk wipe.
    let applied = Latch()
    /// Opens when the history has the start, or will never have it.
    let startRecorded = Latch()
    /// Opens when the fault leaves the plan.
    let lifted = Latch()
    /// Opens when the end is confirmed and killed nodes serve again.
    let recovered = Latch()

    init(_ number: Int, of fault: Int, from start: UInt64, until end: UInt64?, now: UInt64) {
        self.number = number
        self.name = number == 1 ? "f\(fault)" : "f\(fault).\(number)"
        self.plannedStart = start
        self.plannedEnd = end
        self.startedAt = now
    }
}

/// A fault that the scheduler has started, with its latest occurrence.
@MainLoop final class ActiveFault {
    let id: Int
    /// The request, which is read again whenever the cluster's members may have changed.
    let request: JSONValue
    let schedule: FaultSchedule
    let preparation: FaultPreparation
    /// The actual start of the first occurrence, from which all later times count.
    let origin: UInt64
    let first: Occurrence
    var occurrence: Occurrence
    var fault: any Fault
    /// The agenda's entries for the next start or end.
    var tickets: [Agenda.Ticket] = []
    /// Occurrences that were skipped because the supervisor did not run in time.
    var skipped = 0
    /// What the probes of the start measured; nil until they have finished.
    var proof: [Measurement]?
    /// The probes of the heal, until they have run.
    var healProbes: [Probe] = []
    var healProof: [Measurement] = []
    /// Why the latest attempt to heal the fault failed.
    var problem: String?
    /// Whether any attempt to heal the fault has failed.
    var hasFailedHeal = false
    /// Set when the heal begins.
    var ending: FaultEnd?
    /// Set when the heal is confirmed, and the fault is no longer listed.
    var end: FaultEnd?
    /// Opens when ``end`` is set.
    let unlisted = Latch()
    /// Opens when the heal has finished or an attempt has failed; a failed attempt replaces it.
    var healAttempt = Latch()

    init(
        id: Int,
        _ fault: any Fault,
        _ request: JSONValue,
        _ schedule: FaultSchedule,
        _ preparation: FaultPreparation,
        plannedStart: UInt64,
        origin: UInt64,
        now: UInt64
    ) {
        self.id = id
        self.fault = fault
        self.request = request
        self.schedule = schedule
        self.preparation = preparation
        self.origin = origin
        let end = schedule.duration > 0 ? origin + schedule.duration : nil
        self.first = Occurrence(1, of: id, from: plannedStart, until: end, now: now)
        self.occurrence = self.first
    }

    var name: String { "f\(self.id)" }

    /// A single restart leaves nothing to heal, so it is not listed.
    var isListed: Bool { self.fault.lasts || self.schedule.repeats }

    /// The fault as `GET /v1/faults` lists it.
    func json(now: UInt64) -> JSONValue {
        let latest = self.occurrence
        let end = self.ending == nil ? self.schedule.span.map { self.origin + $0 } : nil
        return [
            "id": .string(self.name),
            "kind": self.request["kind"] ?? .string(type(of: self.fault).kind),
            "title": .string(self.fault.title), "wipes": .bool(self.fault.wipes),
            "ageMs": Self.milliseconds(from: self.first.startedAt, to: now),
            "remainingMs": Self.milliseconds(from: now, to: end),
            "measuring": .bool(self.proof == nil),
            "healing": .bool(self.ending != nil && self.end == nil),
            "measurements": .array((self.proof ?? []).map(\.json)),
            "problem": self.problem.map { .string($0) } ?? .null,
            "active": .bool(latest.endedAt == nil),
            "activeMs": Self.milliseconds(from: latest.startedAt, to: latest.endedAt ?? now),
            "startDelayMs": Self.milliseconds(from: latest.plannedStart, to: latest.appliedAt),
            "everyMs": self.schedule.repeats ? .integer(self.schedule.period / 1_000_000) : .null,
            "occurrence": .integer(latest.number),
            "count": self.schedule.count.map { .integer($0) } ?? .null,
        ]
    }

    /// The response to the request that injected the fault.
    func injectedJSON(now: UInt64) -> JSONValue {
        var json = self.json(now: now)
        json["ended"] = .bool(self.ending != nil)
        if self.ending != nil, self.schedule.duration > 0 { json["remainingMs"] = 0 }
        return json
    }

    /// The response to a heal.
    func healedJSON(now: UInt64) -> JSONValue {
        var json = self.json(now: now)
        json["measurements"] = .array(self.healProof.map(\.json))
        return json
    }

    private static func milliseconds(from start: UInt64, to end: UInt64?) -> JSONValue {
        end.map { .integer(($0 - min($0, start)) / 1_000_000) } ?? .null
    }
}
