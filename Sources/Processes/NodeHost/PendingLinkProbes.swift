import ControlAPI
import EventLoop
import NodeCore
import Primitives
import Topology

/// The link measurements that are in flight to other nodes.
struct PendingLinkProbes {
    struct ProbeRun {
        let reply: RouteReply<NodeAPI.LatencyProbeResult>
        let node: NodeID
        let count: Int
        /// The run's number, under which the other node records its arrivals.
        var number: UInt64 = 0
        var roundTrips: [UInt64] = []
        var oneWays: [UInt64] = []
    }

    private var runs: [UInt64: ProbeRun] = [:]
    private var nextRunNumber: UInt64

    /// Numbers differ between starts of the process.
    init(startedAt: UInt64) { self.nextRunNumber = startedAt >> 10 & 0xFF_FFFF_FFFF }

    /// The low bits of a probe's id number the probe, the others its run.
    static let probesMax = 1 << 10

    mutating func beginProbeRun(_ run: ProbeRun) -> UInt64 {
        let number = self.allocateProbeRunID()
        self.runs[number] = run
        self.runs[number]?.number = number
        return number
    }

    /// Allocates a number for a run that this table does not track.
    mutating func allocateProbeRunID() -> UInt64 {
        defer { self.nextRunNumber += 1 }
        return self.nextRunNumber
    }

    /// Records one reply, and returns the run if it is now complete.
    mutating func recordReply(_ id: UInt64, roundTrip: UInt64, oneWay: UInt64) -> ProbeRun? {
        let run = id / UInt64(Self.probesMax)
        self.runs[run]?.roundTrips.append(roundTrip)
        self.runs[run]?.oneWays.append(oneWay)
        guard let done = self.runs[run], done.roundTrips.count == done.count else { return nil }
        self.runs[run] = nil
        return done
    }

    mutating func endProbeRun(_ run: UInt64) -> ProbeRun? { self.runs.removeValue(forKey: run) }
}

extension NodeHost {
    static let probePauseMilliseconds: UInt64 = 5

    func peerNode(named name: String) throws(APIError) -> Topology.Node {
        guard let other = self.topology.node(named: name), other.id != self.member.id
        else { throw APIError(400, "'to' must name another node") }
        return other
    }

    func probeLink(
        _ request: NodeAPI.LatencyProbeRequest,
        reply: RouteReply<NodeAPI.LatencyProbeResult>
    ) throws(APIError) {
        let other = try self.peerNode(named: request.to)
        let count = min(max(request.count ?? 5, 1), PendingLinkProbes.probesMax - 1)
        let timeout = UInt64(min(max(request.timeoutMs ?? 1_000, 10), 30_000))
        let run = self.probes.beginProbeRun(.init(reply: reply, node: other.id, count: count))
        for number in 0..<count {
            let id = run * UInt64(PendingLinkProbes.probesMax) + UInt64(number)
            let pause = UInt64(number) * Self.probePauseMilliseconds * 1_000_000
            self.loop.startTimer(afterNanoseconds: pause) {
                [unowned self] in self.submitEvent(.probe(other.id, id: id))
            }
        }
        let end = (timeout + UInt64(count) * Self.probePauseMilliseconds) * 1_000_000
        self.loop.startTimer(afterNanoseconds: end) { [unowned self] in
            if let run = self.probes.endProbeRun(run) { self.sendProbeResult(run) }
        }
    }

    func handleProbeReply(_ id: UInt64, roundTrip: Nanoseconds, oneWay: Nanoseconds) {
        let run = self.probes.recordReply(id, roundTrip: roundTrip, oneWay: oneWay)
        if let run { self.sendProbeResult(run) }
    }

    private func sendProbeResult(_ run: PendingLinkProbes.ProbeRun) {
        let probe = NodeAPI.LatencyProbeResult {
            ($0.to, $0.run) = (self.nodeName(of: run.node), run.number)
            ($0.sent, $0.lost) = (run.count, run.count - run.roundTrips.count)
            $0.roundTripsUs = run.roundTrips.map { $0 / 1_000 }
            $0.oneWayUs = run.oneWays.map { $0 / 1_000 }
            $0.delayLimitNs = self.network.delayLimit(from: run.node)
            $0.distanceUs = self.network.roundTripTime(to: run.node).map { $0 / 1_000 }
        }
        run.reply.send(probe)
    }
}
