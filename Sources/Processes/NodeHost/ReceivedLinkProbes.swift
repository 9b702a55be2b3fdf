import ControlAPI
import EventLoop
import NodeCore
import Primitives
import Topology

/// Records arriving probes by sender and run, for link metrics that only the receiver can measure.
struct ReceivedLinkProbes {
    private struct ProbeRun {
        let sender: NodeID
        let number: UInt64
        var meter = LinkQualityEstimator()
    }

    /// The recent runs, oldest first.
    private var runs: [ProbeRun] = []

    static let runsMax = 64
    static let arrivalsMax = 1 << 14

    mutating func recordArrival(
        _ arrival: LinkQualityEstimator.FrameArrival,
        from sender: NodeID,
        run number: UInt64
    ) {
        let known = self.runs.lastIndex { $0.number == number && $0.sender == sender }
        if known == nil {
            if self.runs.count >= Self.runsMax { self.runs.removeFirst() }
            self.runs.append(ProbeRun(sender: sender, number: number))
        }
        let slot = known ?? self.runs.count - 1
        if self.runs[slot].meter.count < Self.arrivalsMax {
            self.runs[slot].meter.recordArrival(arrival)
        }
    }

    /// Returns a run's meter, which is empty if none of its probes arrived.
    func linkQualityEstimator(forRun number: UInt64, from sender: NodeID) -> LinkQualityEstimator {
        self.runs.last { $0.number == number && $0.sender == sender }?.meter
            ?? LinkQualityEstimator()
    }
}

/// Sends bursts over a link to measure its loss and throughput.
extension NodeHost {
    /// The most frames in one burst.
    private static let framesMax = ReceivedLinkProbes.arrivalsMax
    private static let paddingMax = 1 << 18
    private static let tickMilliseconds: UInt64 = 2
    /// The approximate size of a probe's frame without padding.
    private static let probeBytes = 20

    /// Sends a burst and responds when all of it has left this process.
    func sendProbeBurst(
        _ request: NodeAPI.LinkLoadTestRequest,
        reply: RouteReply<NodeAPI.LinkLoadTestRun>
    ) throws(APIError) {
        let other = try self.peerNode(named: request.to)
        let frames = min(max(request.frames ?? 1, 1), Self.framesMax)
        let padding = min(max(request.bytes ?? 0, 0), Self.paddingMax)
        let span = UInt64(min(max(request.spanMs ?? 0, 0), 5_000))
        let ticks = max(1, span / Self.tickMilliseconds)
        let run = self.probes.allocateProbeRunID()
        for tick in 0..<ticks {
            let first = frames * Int(tick) / Int(ticks)
            let next = frames * Int(tick + 1) / Int(ticks)
            let wait = tick * Self.tickMilliseconds * 1_000_000
            self.loop.startTimer(afterNanoseconds: wait) { [unowned self] in
                self.sendBurstFrames(run: run, count: next - first, padding: padding, to: other.id)
                guard next == frames else { return }
                reply.send(.init { ($0.run, $0.frames) = (run, frames) })
            }
        }
    }

    private func sendBurstFrames(run: UInt64, count frames: Int, padding: Int, to node: NodeID) {
        let now = self.now
        let id = run * UInt64(PendingLinkProbes.probesMax)
        let bytes = [UInt8](repeating: 0, count: padding)
        for _ in 0..<frames {
            let message = NodeCore.Message.probeLoad(id: id, sentAt: now, padding: bytes)
            self.network.send(message, to: node, sentAt: now)
        }
    }

    /// Records a probe's arrival or a clock reading, and ignores other messages.
    func recordIfProbe(_ message: NodeCore.Message, from sender: NodeID, now: Instant) {
        let id: UInt64
        let sentAt: Instant
        var size = Self.probeBytes
        switch message {
        case .probe(let probe, let at): (id, sentAt) = (probe, at)
        case .clockReading(let at, let wall):
            return self.recordClockReading(wall, at: at, of: sender)
        case .probeLoad(let load, let at, let padding):
            (id, sentAt) = (load, at)
            size += padding.count
        default: return
        }
        // Exclude the real network delay and clock offset of another host: neither belongs to the
        // emulated link.
        let start = self.loop.hostDirectory == nil ? sentAt : self.network.enteredAt
        let arrival = LinkQualityEstimator.FrameArrival(sentAt: start, arrivedAt: now, bytes: size)
        self.arrivals.recordArrival(
            arrival,
            from: sender,
            run: id / UInt64(PendingLinkProbes.probesMax)
        )
    }

    func reportProbeArrivals(of request: NodeAPI.LinkProbeStatsRequest) throws(APIError)
        -> NodeAPI.LinkProbeStats
    {
        guard let other = self.topology.node(named: request.from) else {
            throw APIError(400, "'from' must name a node")
        }
        let meter = self.arrivals.linkQualityEstimator(forRun: request.run, from: other.id)
        let losses = meter.estimateLosses(
            latency: .microseconds(min(request.latencyUs ?? 0, 1 << 32))
        )
        return .init {
            ($0.arrived, $0.lost, $0.among) = (meter.count, losses.lost, losses.among)
            $0.delayLimitNs = self.network.delayLimit(from: other.id)
            $0.bytesPerSecond = meter.throughput
            $0.queuedUs = self.network.sharedBandwidth?.queueDelays[other.id].map { $0 / 1_000 }
        }
    }
}
