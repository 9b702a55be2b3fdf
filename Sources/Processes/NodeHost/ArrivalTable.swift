import ControlAPI
import EventLoop
import NodeCore
import Primitives
import Topology

/// The probes that arrived here, by sender and run: what only the receiver can tell of a link.
struct ArrivalTable {
    private struct Run {
        let sender: NodeID
        let number: UInt64
        var meter = BurstMeter()
    }

    /// The latest last.
    private var runs: [Run] = []

    static let runsMax = 64
    static let arrivalsMax = 1 << 14

    mutating func add(_ arrival: BurstMeter.Arrival, from sender: NodeID, run number: UInt64) {
        let known = self.runs.lastIndex { $0.number == number && $0.sender == sender }
        if known == nil {
            if self.runs.count >= Self.runsMax { self.runs.removeFirst() }
            self.runs.append(Run(sender: sender, number: number))
        }
        let slot = known ?? self.runs.count - 1
        if self.runs[slot].meter.count < Self.arrivalsMax { self.runs[slot].meter.add(arrival) }
    }

    /// Empty when nothing of the run arrived.
    func meter(of number: UInt64, from sender: NodeID) -> BurstMeter {
        self.runs.last { $0.number == number && $0.sender == sender }?.meter ?? BurstMeter()
    }
}

/// Bursts that load a link, so that what it loses and lets through can be measured.
extension NodeHost {
    /// Frames of one burst, and bytes of padding in each.
    private static let framesMax = ArrivalTable.arrivalsMax
    private static let paddingMax = 1 << 18
    private static let tickMilliseconds: UInt64 = 2
    /// A probe's frame without its padding, about.
    private static let probeBytes = 20

    /// Sends a burst and answers when all of it has left this process.
    func load(_ request: NodeAPI.LoadRequest, _ reply: RouteReply<NodeAPI.Load>) throws(APIError) {
        let other = try self.otherNode(named: request.to)
        let frames = min(max(request.frames ?? 1, 1), Self.framesMax)
        let padding = min(max(request.bytes ?? 0, 0), Self.paddingMax)
        let span = UInt64(min(max(request.spanMs ?? 0, 0), 5_000))
        let ticks = max(1, span / Self.tickMilliseconds)
        let run = self.probes.reserve()
        for tick in 0..<ticks {
            let first = frames * Int(tick) / Int(ticks)
            let next = frames * Int(tick + 1) / Int(ticks)
            let wait = tick * Self.tickMilliseconds * 1_000_000
            self.loop.timer(afterNanoseconds: wait) { [unowned self] in
                self.sendLoad(run, next - first, padding, to: other.id)
                guard next == frames else { return }
                reply.send(.init { ($0.run, $0.frames) = (run, frames) })
            }
        }
    }

    private func sendLoad(_ run: UInt64, _ frames: Int, _ padding: Int, to node: NodeID) {
        let now = self.now
        let id = run * UInt64(ProbeTable.probesMax)
        let bytes = [UInt8](repeating: 0, count: padding)
        for _ in 0..<frames {
            let message = NodeCore.Message.probeLoad(id: id, sentAt: now, padding: bytes)
            self.network.send(message, to: node, sentAt: now)
        }
    }

    /// Counts what is a probe, or a reading of a clock.
    func count(_ message: NodeCore.Message, from sender: NodeID, now: Instant) {
        let id: UInt64
        let sentAt: Instant
        var size = Self.probeBytes
        switch message {
        case .probe(let probe, let at): (id, sentAt) = (probe, at)
        case .clockReading(let at, let wall): return self.take(reading: wall, at: at, of: sender)
        case .probeLoad(let load, let at, let padding):
            (id, sentAt) = (load, at)
            size += padding.count
        default: return
        }
        // Neither the real way from another host nor its clock is the link's doing.
        let start = self.loop.hostBook == nil ? sentAt : self.network.enteredAt
        let arrival = BurstMeter.Arrival(sentAt: start, arrivedAt: now, bytes: size)
        self.arrivals.add(arrival, from: sender, run: id / UInt64(ProbeTable.probesMax))
    }

    func arrivals(of request: NodeAPI.ArrivalsRequest) throws(APIError) -> NodeAPI.Arrivals {
        guard let other = self.topology.node(named: request.from) else {
            throw APIError(400, "'from' must name a node")
        }
        let meter = self.arrivals.meter(of: request.run, from: other.id)
        let losses = meter.losses(latency: .microseconds(min(request.latencyUs ?? 0, 1 << 32)))
        return .init {
            ($0.arrived, $0.lost, $0.among) = (meter.count, losses.lost, losses.among)
            $0.bytesPerSecond = meter.throughput
        }
    }
}
