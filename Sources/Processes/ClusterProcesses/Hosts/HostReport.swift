import ControlAPI
public import Dashboard
import EventLoop
public import JSON

/// What is known of the hosts, and of their clocks.
extension HostDesk {
    /// An entry a host, in the order of the topology.
    public func report(_ nodes: [NodeProcess]) -> JSONValue {
        let now = self.loop.now
        return .array(
            self.hosts.map { host in
                let links = self.links.filter { $0.host == host }
                let trips = links.filter { $0.contact == .heard }.compactMap(\.roundTrip)
                let agents = links.map { link -> JSONValue in
                    [
                        "node": .string(nodes[link.node].name), "port": .integer(link.port),
                        "trouble": link.trouble.map { .string($0) } ?? .null,
                        "heardAgoMs": link.heardAt.map { .integer((now - $0) / 1_000_000) }
                            ?? .null,
                    ]
                }
                let json: JSONValue = [
                    "host": .string(host), "agents": .array(agents),
                    "roundTripUs": trips.min().map { .integer($0 / 1_000) } ?? .null,
                ]
                return json.adding(ClockOffset.json(self.timeOfDay(on: host)))
            }
        )
    }

    /// Gives each entry of a lag report what its figures may be too long by.
    ///
    /// A lag is the destination's clock at the arrival minus the source's at the commit.
    public func addClocks(to entries: [JSONValue], _ nodes: [NodeProcess]) -> [JSONValue] {
        entries.map { entry in
            let source = self.clock(of: entry["source"]?.string, nodes)
            let target = self.clock(of: entry["destination"]?.string, nodes)
            return entry.adding(ClockOffset.json(target.flatMap { own in source.map { own - $0 } }))
        }
    }

    /// For a moment of this film.
    public func clocks(of film: Film, _ nodes: [NodeProcess]) -> Moment.Clocks {
        let clocks = film.regions.map { self.clock(of: $0.name, nodes) }
        // The loop's own clock is years from theirs, and only their differences matter.
        let origin = ClockOffset(clocks.compactMap { $0 }.first?.nanoseconds ?? 0, error: 0)
        return Moment.Clocks(
            regions: clocks.map { $0.map { ($0 - origin).filmed } },
            hosts: self.hosts.map { self.timeOfDay(on: $0)?.filmed }
        )
    }

    /// By the best reading of any of its agents.
    private func timeOfDay(on host: String) -> ClockOffset? {
        self.links.filter { $0.host == host }.compactMap { $0.wall.offset(now: self.loop.now) }
            .min { $0.error < $1.error }
    }

    /// What holds the clocks of all its nodes.
    private func clock(of region: String?, _ nodes: [NodeProcess]) -> ClockOffset? {
        let own = self.links.filter { nodes[$0.node].region == region }
        return ClockOffset(spanning: own.compactMap { $0.clock.offset(now: self.loop.now) })
    }
}

extension ClockOffset {
    /// Two members, which are null while it is not known.
    fileprivate static func json(_ offset: ClockOffset?) -> JSONValue {
        [
            "clockOffsetNs": offset.map { .integer($0.nanoseconds) } ?? .null,
            "clockErrorNs": offset.map { .integer($0.error) } ?? .null,
        ]
    }

    /// What rounding loses is within the error.
    fileprivate var filmed: Moment.Clocks.Offset {
        .init(ahead: Int(self.nanoseconds / 1_000), error: Int(self.error / 1_000) + 2)
    }

}

extension NodeProcess {
    /// The members of nodes' pages that are instants of their monotonic clocks.
    private static let instants: Set = ["oldestNs", "firstNs", "lastNs", "readsNs"]

    /// A page of this node, with its instants on the supervisor's clock.
    public func onOwnClock(_ page: JSONValue?) -> JSONValue? {
        guard let page, let ahead = self.agent?.clock.offset(now: 0)?.nanoseconds else {
            return page
        }
        func moved(_ value: JSONValue, isInstant: Bool) -> JSONValue {
            if let members = value.members {
                return .object(
                    members.map {
                        .init($0.name, moved($0.value, isInstant: Self.instants.contains($0.name)))
                    }
                )
            }
            if let all = value.array { return .array(all.map { moved($0, isInstant: isInstant) }) }
            guard isInstant, let instant = value.uint64 else { return value }
            return .integer(UInt64(clamping: Int128(instant) - Int128(ahead)))
        }
        return moved(page, isInstant: false)
    }
}
