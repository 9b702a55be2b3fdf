import EventLoop
import HTTP
import Primitives
import Topology

/// What is known of the hosts, and of their clocks.
extension HostDesk {
    /// An entry a host, in the order of the topology.
    func report(_ nodes: [NodeProcess]) -> JSONValue {
        let now = self.loop.now
        var seen: Set<String> = []
        let hosts = self.links.map(\.host).filter { seen.insert($0).inserted }
        return .array(
            hosts.map { host in
                let links = self.links.filter { $0.host == host }
                let walls = links.compactMap { $0.wall.offset(now: now) }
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
                return json.adding(ClockOffset.json(walls.min { $0.error < $1.error }))
            }
        )
    }

    /// Gives each entry of a lag report what its figures may be too long by.
    ///
    /// A lag is the destination's clock at the arrival minus the source's at the commit.
    func addClocks(to entries: [JSONValue], _ nodes: [NodeProcess]) -> [JSONValue] {
        let now = self.loop.now
        func clock(of region: JSONValue?) -> ClockOffset? {
            let own = self.links.filter { nodes[$0.node].region == region?.string }
            return ClockOffset(spanning: own.compactMap { $0.clock.offset(now: now) })
        }
        return entries.map { entry in
            let source = clock(of: entry["source"])
            let offset = clock(of: entry["destination"]).flatMap { own in source.map { own - $0 } }
            return entry.adding(ClockOffset.json(offset))
        }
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

    init?(in json: JSONValue) {
        guard let offset = json["clockOffsetNs"]?.int, let error = json["clockErrorNs"]?.uint64
        else { return nil }
        self.init(Int64(offset), error: error)
    }
}

extension NodeProcess {
    /// The members of nodes' pages that are instants of their monotonic clocks.
    private static let instants: Set = ["oldestNs", "firstNs", "lastNs", "readsNs"]

    /// A page of this node, with its instants on the supervisor's clock.
    func onOwnClock(_ page: JSONValue?) -> JSONValue? {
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
