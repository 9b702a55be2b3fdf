import CommandKit
import EventLoop
import Glibc
import HTTPClient
import JSON
public import Topology

/// Sets the wall clocks of nodes wrong, by an offset and by a drift.
///
/// The clocks are the nodes' own, so this needs no privilege and shifts nothing else on the
/// machine. Proved by comparing each node's wall clock with the machine's, over the monotonic clock
/// that all processes of a machine share: once for the offset, and again half a second later for
/// the drift.
struct ClockFault: Fault {
    static let kind = "clock"
    let title: String
    private let nodes: [Int]
    private let effect: ClockSettings

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.nodes = try arguments.nodes("target")
        let offset = try arguments.signed("offsetNs")
        let drift = try arguments.signed("driftPpm")
        guard offset.magnitude <= TopologyLimits.clockOffsetMax else {
            throw FaultError("the clock offset must be at most one week")
        }
        guard drift.magnitude <= UInt64(TopologyLimits.driftPPMMax) else {
            throw FaultError("the clock drift must be at most \(TopologyLimits.driftPPMMax) ppm")
        }
        guard offset != 0 || drift != 0 else {
            throw FaultError(
                "a clock fault requires a nonzero offset or drift",
                hint: "Specify --offset or --drift."
            )
        }
        self.effect = ClockSettings(offsetNanoseconds: offset, driftPPM: Int32(drift))
        var parts: [String] = []
        if offset != 0 { parts.append(Quantity.text(signedNanoseconds: offset)) }
        if drift != 0 { parts.append("\(drift)ppm") }
        self.title = "clock \(try arguments.text("target")) \(parts.joined(separator: ", "))"
    }

    func enter(_ id: Int, into plan: inout FaultPlan) {
        var clocks: [Int: ClockSettings] = [:]
        for node in self.nodes { clocks[node] = self.effect }
        plan.add(fault: id, clocks: clocks)
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        let probe = Probe("clocks") {
            let listening = self.nodes.filter { fleet.nodes[$0].isListening }
            let unmeasured = self.nodes.filter { !listening.contains($0) }.map {
                Measurement.unmeasured("clock of \(fleet.nodes[$0].name)")
            }
            return await fleet.verifyClocks(listening, former: change.former) + unmeasured
                + fleet.stampsAhead(of: self.lead(before: change))
        }
        return [probe]
    }

    /// How far the fastest clock was ahead when the fault ended; zero at its start.
    private func lead(before change: PlanChange) -> Int64 {
        guard let activeFor = change.activeFor else { return 0 }
        let leads = self.nodes.map { change.former.clock(of: $0) }.map {
            $0.offsetNanoseconds + Int64($0.driftPPM) * Int64(activeFor / 1_000_000)
        }
        return leads.max() ?? 0
    }
}

/// A node's wall clock, compared with the machine's.
public struct ClockReading: Equatable, Sendable {
    /// The node's minus the machine's, nanoseconds.
    public var error: Int64
    /// What that grew by in a second, in millionths; nil when it was read only once.
    public var driftPPM: Int64?
    public var settings: ClockSettings

    public init(error: Int64, driftPPM: Int64?, settings: ClockSettings) {
        self.error = error
        self.driftPPM = driftPPM
        self.settings = settings
    }

    /// From what the clock was off by at two instants of the monotonic clock.
    public init(
        error: Int64,
        at instant: UInt64,
        earlier: (error: Int64, at: UInt64),
        settings: ClockSettings
    ) {
        let span = Int64(instant > earlier.at ? instant - earlier.at : 1)
        let gained = (error - earlier.error) * 1_000_000
        let drift = (gained + (gained < 0 ? -span : span) / 2) / span
        self.init(error: error, driftPPM: drift, settings: settings)
    }

    /// Whether what was measured is what should be: the drift within 5 % and 20 ppm, the offset
    /// within 2 ms and what the drift may have added since it began.
    public func fits(_ expected: ClockSettings) -> Bool {
        self.settings == expected && self.shows(expected)
    }

    /// As ``fits(_:)``, by what was measured alone.
    public func shows(_ expected: ClockSettings) -> Bool {
        let drift = Int64(expected.driftPPM)
        guard let measured = self.driftPPM,
            (measured - drift).magnitude <= 20 + drift.magnitude / 20
        else { return false }
        let drifted = drift.magnitude * Self.driftingSecondsMax * 1_000
        return (self.error - expected.offsetNanoseconds).magnitude < 2_000_000 + drifted
    }

    /// Between setting a clock and reading it.
    private static let driftingSecondsMax: UInt64 = 10

    public var text: String {
        let drift = self.driftPPM.map { ", drift \($0) ppm" } ?? ""
        return Figures.signedDuration(self.error) + drift
    }
}

extension Supervisor {
    /// What a clock that was ahead leaves behind when it is right again; nothing where it was not.
    ///
    /// Its items win over newer writes until time has caught up with their stamps, which are no
    /// later than it was ahead. Hybrid clocks that saw such a stamp count on from there.
    fileprivate func stampsAhead(of lead: Int64) async -> [Measurement] {
        guard lead > 0 else { return [] }
        let reports = await self.liveness(of: self.members.map(\.index)).map { result -> UInt64? in
            guard case .success(let answer) = result else { return nil }
            return answer.json?["greatestStampNs"]?.uint64
        }
        let now = TimeText.now
        let greatest = min(reports.compactMap { $0 }.max() ?? 0, now + UInt64(lead))
        guard greatest > now + Self.stampsAheadMin else { return [] }
        let isHybrid = self.topology.stamps == .hybrid
        let isStillAhead = self.members.map(\.index).contains { node in
            let clock = self.plan.clock(of: node)
            return clock.offsetNanoseconds > 0 || clock.driftPPM > 0
        }
        // Who does not answer may hold a later one.
        let end = (reports.contains(nil) ? "at least until " : "until ") + TimeText.moment(greatest)
        let how = isHybrid ? "run ahead " : "win over newer writes "
        let left = Figures.duration(greatest - now)
        let what = isHybrid ? "hybrid clocks that saw its timestamps" : "items with its timestamps"
        return [
            Measurement(
                what,
                before: "",
                after: how
                    + (isStillAhead
                        ? "indefinitely: other clocks are still ahead"
                        : "\(end), \(left) from now"),
                expected: "",
                isAsExpected: true
            )
        ]
    }

    /// Less is what a message takes.
    private static let stampsAheadMin: UInt64 = 100_000_000

    /// Reads clocks at two instants; nil for nodes that gave no answer.
    func clocks(of nodes: [Int]) async -> [ClockReading?] {
        let earlier = await self.clockErrors(of: nodes)
        await self.loop.sleep(milliseconds: 500)
        let later = await self.clockErrors(of: nodes)
        return zip(earlier, later).map { earlier, later in
            guard let earlier, let later else { return nil }
            return ClockReading(
                error: later.error,
                at: later.at,
                earlier: (earlier.error, earlier.at),
                settings: later.settings
            )
        }
    }

    private func clockErrors(
        of nodes: [Int]
    ) async -> [(error: Int64, at: UInt64, settings: ClockSettings)?] {
        // The machine's wall clock minus its monotonic one.
        let offset = Int64(readClock(CLOCK_REALTIME)) - Int64(readClock(CLOCK_MONOTONIC))
        return await self.liveness(of: nodes).map { result in
            guard case .success(let answer) = result, let json = answer.json,
                let wall = json["wallTimeNs"]?.int, let monotonic = json["monotonicNs"]?.int
            else { return nil }
            let settings = ClockSettings(
                offsetNanoseconds: Int64(json["clock"]?["offsetNs"]?.int ?? 0),
                driftPPM: Int32(truncatingIfNeeded: json["clock"]?["driftPpm"]?.int ?? 0)
            )
            // One on another host tells that of its own.
            let zero = self.hosts == nil ? nil : json["exactZeroNs"]?.int
            let error = Int64(wall) - Int64(monotonic) - (zero.map(Int64.init) ?? offset)
            return (error, UInt64(max(0, monotonic)), settings)
        }
    }

    /// Compares the clocks of nodes with the plan, and with the `former` one if it is known.
    func verifyClocks(_ nodes: [Int], former: FaultPlan?) async -> [Measurement] {
        let measurements = await self.measureClocks(nodes, former)
        guard !measurements.allSatisfy(\.isAsExpected) else { return measurements }
        // A process that was delayed between two readings appears to drift, but not twice.
        return await self.measureClocks(nodes, former)
    }

    private func measureClocks(_ nodes: [Int], _ former: FaultPlan?) async -> [Measurement] {
        func text(_ clock: ClockSettings) -> String {
            let drift = Int64(clock.driftPPM)
            return ClockReading(error: clock.offsetNanoseconds, driftPPM: drift, settings: clock)
                .text
        }
        return zip(nodes, await self.clocks(of: nodes)).map { node, reading in
            let (before, expected) = (former?.clock(of: node), self.plan.clock(of: node))
            let isSame = before.flatMap { reading?.shows($0) } ?? false
            return Measurement(
                "\(self.nodes[node].name) relative to "
                    + "\(self.nodes[node].node.host ?? "the machine")",
                before: before.map(text) ?? "not measured",
                after: reading?.text ?? "no answer",
                expected: text(expected),
                isAsExpected: reading?.fits(expected) ?? false,
                unproved: isSame ? "no measurable difference" : nil
            )
        }
    }
}
