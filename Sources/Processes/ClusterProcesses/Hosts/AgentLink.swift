public import CommandKit
public import ControlAPI
import EventLoop
import HTTPClient
import JSON
public import Primitives

/// The connection to one node's agent, with the node's desired state and the last report.
@MainLoop public final class AgentLink {
    /// The outcome of the last request.
    public enum Contact: Equatable {
        case unasked
        case heard
        /// The connection was refused, so the node is dead too: it never outlives its agent.
        case gone
        /// The agent is unreachable for this reason, and its state is unknown.
        case silent(String)
        /// The agent responds but rejects this supervisor, for this reason.
        case refusing(String)
    }

    /// How long requests must fail before the agent counts as unreachable.
    private static let silenceMin: Nanoseconds = .seconds(2)
    private static let patienceMilliseconds: UInt64 = 2_000
    /// The timeout until the round trip has been measured and can be added to it.
    private static let firstMilliseconds: UInt64 = 6_000
    /// The timeout for slow actions, such as erasing a disk.
    private static let deedMilliseconds: UInt64 = 30_000
    private static let roundTripsKept = 12

    private unowned let desk: HostDesk
    public let node: Int
    public let host: String
    public let port: UInt16
    var wish = AgentOrder.Wish.running
    public private(set) var contact = Contact.unasked
    public private(set) var heardAt: UInt64?
    public private(set) var report: AgentReport?
    /// Offsets of the node's clock from the loop's, and of the host's wall clock from this one's.
    public private(set) var clock = ClockGauge()
    private(set) var wall = ClockGauge()
    /// The round trips of the latest responses.
    private var roundTrips: [Nanoseconds] = []
    private var sequence: UInt64 = 0
    private var answered: UInt64 = 0
    private var deedsInFlight = 0

    init(_ desk: HostDesk, node: Int, host: String, port: UInt16) {
        self.desk = desk
        self.node = node
        self.host = host
        self.port = port
    }

    /// The shortest recent round trip; longer ones include time spent waiting for a CPU.
    public var roundTrip: Nanoseconds? { self.roundTrips.min() }

    public var isRefusing: Bool { if case .refusing = self.contact { true } else { false } }

    /// The other supervisor that the agent is attached to, if any.
    var rival: String? {
        guard case .refusing(let reason) = self.contact else { return nil }
        return Self.rival(in: reason)
    }

    /// The supervisor named in an agent's rejection, whose prefix is part of the wire protocol.
    private static func rival(in reason: String) -> String? {
        guard reason.hasPrefix(AgentReport.otherSupervisor) else { return nil }
        return String(reason.dropFirst(AgentReport.otherSupervisor.count))
    }

    /// Why the agent cannot be controlled, as a phrase to follow "its agent"; nil if it can.
    public var trouble: String? { Self.trouble(of: self.contact) }

    private static func trouble(of contact: Contact) -> String? {
        switch contact {
        case .heard: nil
        case .unasked: "has not responded yet"
        case .gone: "is not running"
        case .silent(let reason): reason
        case .refusing(let reason):
            Self.rival(in: reason).map { "is attached to another supervisor: \($0)" } ?? reason
        }
    }

    /// Sends the desired state and an optional action now, even if another request is in flight.
    ///
    /// - Returns: the failure, as a phrase to follow "its agent"; nil on success.
    @discardableResult
    public func tell(_ deed: AgentOrder.Deed? = nil) async -> String? {
        self.sequence += 1
        var order = AgentOrder {
            ($0.supervisor, $0.shape, $0.sequence) = (
                self.desk.name, self.desk.shape, self.sequence
            )
            ($0.wish, $0.deed) = (self.wish, deed)
        }
        if self.report?.keysAtNs ?? .max < self.desk.keys.savedAt { order.keys = self.desk.keys }
        let isSlow = deed == .erase || deed == .forget
        let patience = self.roundTrip == nil ? Self.firstMilliseconds : Self.patienceMilliseconds
        var request = AgentAPI.order.request(
            order,
            port: self.port,
            timeoutMilliseconds: isSlow ? Self.deedMilliseconds : patience
        )
        // An action must not be sent twice, so it needs a new connection. Later orders take new
        // ones too, or they would overtake it during its handshake.
        if deed != nil { self.deedsInFlight += 1 }
        request.mayReuseConnection = self.deedsInFlight == 0
        let result = await self.desk.http.send(request)
        if deed != nil { self.deedsInFlight -= 1 }
        let answer = try? result.get()
        let json = answer?.json
        let (report, error) = (AgentReport(response: json), json?["error"]?.string)
        let contact = report == nil ? Self.contact(by: result, error) : .heard
        // Ignore a response that a later one has overtaken.
        if order.sequence > self.answered { self.take(contact, answer, report, of: order.sequence) }
        return contact == .heard ? error : Self.trouble(of: contact)
    }

    /// Classifies a request that returned no report.
    private static func contact(by result: HTTPResult, _ error: String?) -> Contact {
        switch result {
        case .success: .refusing(error ?? "returned no status report")
        case .failure(.refused): .gone
        case .failure(.otherKey): .refusing("uses a different key")
        case .failure(.timedOut): .silent("does not respond")
        case .failure(let failure): .silent("is unreachable: \(failure.description)")
        }
    }

    private func take(
        _ contact: Contact,
        _ answer: HTTPAnswer?,
        _ report: AgentReport?,
        of sequence: UInt64
    ) {
        let (now, former) = (self.desk.loop.now, self.contact)
        let before = self.report
        if case .silent = contact, former == .heard, now - (self.heardAt ?? 0) < Self.silenceMin {
            return
        }
        (self.contact, self.answered) = (contact, sequence)
        if let answer, let report {
            (self.report, self.heardAt) = (report, now)
            let (arrivedAt, trip) = (answer.arrivedAt, answer.roundTrip)
            // An upper bound on the local wall clock when the response arrived, and its error.
            let wall = TimeText.now - (now - arrivedAt)
            let doubt = self.desk.loop.now - now
            self.clock.take(report.clockNs, own: arrivedAt, roundTrip: trip, now: now)
            self.wall.take(report.wallNs, own: wall, roundTrip: trip + doubt, now: now)
            self.roundTrips = self.roundTrips.suffix(Self.roundTripsKept - 1) + [trip]
        }
        // The node may have missed or lost the current fault settings.
        let isBehind =
            former != .heard || self.report?.nodeProcess != before?.nodeProcess
            || self.report?.healings != before?.healings
        self.desk.follow(self, formerly: former, isBehind: isBehind)
    }
}
