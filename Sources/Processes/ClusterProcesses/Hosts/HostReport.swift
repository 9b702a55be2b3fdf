public import ControlAPI
public import Dashboard
import EventLoop

/// Reports the state of the hosts and their clocks.
extension RemoteHostController {
    /// Returns one entry per host, in topology order.
    public func hostStatuses(of nodes: [NodeProcess]) -> [HostStatus] {
        let now = self.loop.now
        return self.hosts.map { host in
            let (links, clock) = (
                self.links.filter { $0.host == host }, self.wallClockOffset(on: host)
            )
            let trip = links.filter { $0.contact == .reachable }.compactMap(\.roundTrip).min()
            let agents = links.map { link in
                let silence = link.lastResponseAt.map { (now - $0) / 1_000_000 }
                return HostStatus.Agent {
                    ($0.node, $0.port) = (nodes[link.node].name, link.port)
                    ($0.trouble, $0.heardAgoMs) = (link.contactError, silence)
                }
            }
            return HostStatus {
                ($0.host, $0.agents, $0.roundTripUs) = (host, agents, trip.map { $0 / 1_000 })
                ($0.clockOffsetNs, $0.clockErrorNs) = (clock?.nanoseconds, clock?.error)
            }
        }
    }

    /// How far the destination's clock is ahead of the source's, which inflates a measured lag.
    public func clockOffset(from source: String, to destination: String, nodes: [NodeProcess])
        -> ClockOffset?
    {
        guard let source = self.clockOffset(ofRegion: source, nodes: nodes) else { return nil }
        return self.clockOffset(ofRegion: destination, nodes: nodes).map { $0 - source }
    }

    /// Returns the clock offsets of regions and hosts for one timeline sample.
    public func sampleClockOffsets(for timeline: ClusterTimeline, nodes: [NodeProcess])
        -> TimelineSample.ClockOffsets
    {
        let clocks = timeline.regions.map { self.clockOffset(ofRegion: $0.name, nodes: nodes) }
        // The loop's clock can be years from theirs, and only their differences matter.
        let origin = ClockOffset(clocks.compactMap { $0 }.first?.nanoseconds ?? 0, error: 0)
        return TimelineSample.ClockOffsets(
            regions: clocks.map { $0.map { ($0 - origin).timelineOffset } },
            hosts: self.hosts.map { self.wallClockOffset(on: $0)?.timelineOffset }
        )
    }

    /// Returns a host's wall-clock offset, from the most precise reading among its agents.
    private func wallClockOffset(on host: String) -> ClockOffset? {
        self.links.filter { $0.host == host }.compactMap { $0.wallClock.offset(now: self.loop.now) }
            .min { $0.error < $1.error }
    }

    /// Returns the offset interval that contains the clocks of all nodes in a region.
    private func clockOffset(ofRegion region: String, nodes: [NodeProcess]) -> ClockOffset? {
        let own = self.links.filter { nodes[$0.node].region == region }
        return ClockOffset(spanning: own.compactMap { $0.clock.offset(now: self.loop.now) })
    }
}

extension ClockOffset {
    /// The offset in microseconds, with the rounding loss added to the error.
    fileprivate var timelineOffset: TimelineSample.ClockOffsets.Offset {
        .init(ahead: Int(self.nanoseconds / 1_000), error: Int(self.error / 1_000) + 2)
    }

}

extension NodeProcess {
    /// Converts an instant on this node's monotonic clock to the supervisor's.
    public func toSupervisorClock(_ instant: UInt64) -> UInt64 {
        let ahead = self.agent?.clock.offset(now: 0)?.nanoseconds ?? 0
        return UInt64(clamping: Int128(instant) - Int128(ahead))
    }
}
