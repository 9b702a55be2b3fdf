import CommandKit
import EventLoop
import HTTP

/// How a fault ended, for who wanted to heal it and came too late.
public enum FaultEnd: String, Sendable {
    case byItself, healed, restarted, withoutEffect, removed
}

/// A fault in force.
@FleetLoop final class ActiveFault {
    let id: Int
    /// What was asked for; whom that means changes with the members of the cluster.
    let request: JSONValue
    var fault: any Fault
    /// When it took effect, on the loop's clock, nanoseconds; nil before.
    private(set) var startedAt: UInt64?
    /// When healing began to take effect, likewise.
    private(set) var endedAt: UInt64?
    /// Probes are still under way, which takes some seconds at times.
    var isBeingMeasured = true
    /// How long it lasts, and at least until it is measured, in nanoseconds; zero until somebody
    /// heals it.
    let duration: UInt64
    /// When it heals by itself.
    var expiresAt: UInt64?
    var timer: LoopTimer?
    /// Its healing is under way.
    var isHealing = false
    var measurements: [Measurement] = []
    /// The nodes and regions that it touches, by place; of one that is over, those it touched.
    var reach: (nodes: [Int], regions: [Int]) = ([], [])
    /// What was measured when it was injected; ``measurements`` are those of its healing by then.
    var proof: [Measurement] = []
    /// Why its healing failed, when it did.
    var problem: String?
    /// Nil while it is in force.
    var end: FaultEnd?

    init(id: Int, _ fault: any Fault, request: JSONValue, duration: UInt64) {
        self.request = request
        self.id = id
        self.fault = fault
        self.duration = duration
    }

    var name: String { "f\(self.id)" }

    /// It has taken effect by now.
    func begin(at now: UInt64) { self.startedAt = self.startedAt ?? now }

    /// It is taken back from now on.
    func end(at now: UInt64) { self.endedAt = self.endedAt ?? now }

    /// Until it heals by itself; at least, while it is measured.
    private func remaining(now: UInt64) -> UInt64? {
        if self.isBeingMeasured, self.duration > 0 { return self.duration }
        return self.expiresAt.map { $0 - min($0, now) }
    }

    func json(now: UInt64) -> JSONValue {
        [
            "id": .string(self.name),
            "kind": self.request["kind"] ?? .string(type(of: self.fault).kind),
            "title": .string(self.fault.title), "wipes": .bool(self.fault.wipes),
            "ageMs": .integer((now - (self.startedAt ?? now)) / 1_000_000),
            "remainingMs": self.remaining(now: now).map { .integer($0 / 1_000_000) } ?? .null,
            "measuring": .bool(self.isBeingMeasured), "healing": .bool(self.isHealing),
            "measurements": .array(self.measurements.map(\.json)),
            "problem": self.problem.map { .string($0) } ?? .null,
        ]
    }
}
