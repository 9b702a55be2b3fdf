public import CommandKit
public import ControlAPI
public import EventLoop
public import ExperimentMetrics
public import JSON
import Primitives

/// The generated clients of one region: routes and sends their requests, and counts the outcomes.
@MainLoop public final class LoadClient {
    public enum Routing {
        /// Every request goes to the clients' own region.
        case fixed
        /// The clients choose their region, as `docs/recipes/failover.py` does.
        case failover
        /// The global endpoint on this port chooses it.
        case global(port: UInt16)
    }

    /// A change of the region that serves the clients.
    public struct Move {
        public var clients: String
        public var from: String
        public var to: String
        /// When the first of the failures that preceded it was seen.
        public var noticedAt: UInt64?
        public var at: UInt64
    }

    /// A region that the clients can use.
    public struct Endpoint {
        public var region: String
        var port: UInt16

        public init(region: String, port: UInt16) { (self.region, self.port) = (region, port) }
    }

    /// Failures that are further apart belong to different incidents.
    private static let incidentGap: Nanoseconds = .seconds(3)

    public let home: String
    public var onMove: (Move) -> Void = { _ in }
    public private(set) var counts = SupervisorAPI.LoadGeneratorStatus.Region()
    /// Nil until the global endpoint has reported its choice.
    public private(set) var servedBy: String?
    /// Whether requests name their region even where no global endpoint needs it.
    public var alwaysNamesRegion = false
    /// Whether requests carry the control header, by which a gateway knows those of `atoll load`.
    public var marksRequests = false
    private let routing: Routing
    private let timeout: Nanoseconds
    private let inFlightMax: Int
    private let loop: EventLoop
    private let unsent: UnsentRequestReporter?
    private var senders: [String: LoadSender] = [:]
    private var preference: RegionPreference
    /// The latest run of failures in the region that serves the clients.
    private var failures: (first: UInt64, last: UInt64)?
    private var inFlight = 0

    /// `inFlightMax` applies to each region; `unsent` counts the requests that no endpoint saw.
    public init(
        _ home: Endpoint,
        routing: Routing,
        timeout: UInt64,
        inFlightMax: Int,
        unsent: UnsentRequestReporter?,
        on loop: EventLoop
    ) {
        self.home = home.region
        self.routing = routing
        self.timeout = timeout
        self.inFlightMax = inFlightMax
        self.loop = loop
        self.unsent = unsent
        self.preference = RegionPreference(order: [home.region])
        self.counts.region = home.region
        var endpoint = home
        if case .global(let port) = routing {
            endpoint.port = port
        } else {
            self.servedBy = home.region
        }
        self.connect(to: endpoint)
    }

    /// The region that gets the next request, or the clients' own behind a global endpoint.
    public var target: String { self.preference.current }

    /// Whether so many requests are in flight that the next one would be skipped.
    public var isFull: Bool { self.senders[self.target]!.inFlight >= self.inFlightMax }

    private var isGlobal: Bool { if case .global = self.routing { true } else { false } }

    /// Sets the regions to which the clients can fail over, the nearest first.
    public func setFallbacks(_ endpoints: [Endpoint]) {
        guard case .failover = self.routing else { return }
        let order = [self.home] + endpoints.map(\.region)
        for region in self.senders.keys where !order.contains(region) {
            self.senders.removeValue(forKey: region)?.close()
        }
        for endpoint in endpoints where self.senders[endpoint.region] == nil {
            self.connect(to: endpoint)
        }
        self.preference.setOrder(order)
        self.recordRegion(self.target, at: self.loop.now)
    }

    private func connect(to endpoint: Endpoint) {
        self.senders[endpoint.region] = LoadSender(
            region: endpoint.region,
            port: endpoint.port,
            isGlobal: self.isGlobal,
            unsent: self.unsent,
            on: self.loop
        )
    }

    // MARK: Requests

    /// Sends a GetItem or a PutItem, whose timeout counts from `start`.
    ///
    /// With failover, a failed request is repeated unless that could execute a write twice.
    public func send(
        _ body: JSONValue,
        isRead: Bool,
        start: UInt64,
        usesOwnConnection: Bool = false,
        done: @escaping (ClientAttempt.Outcome, ReceivedResponse?) -> Void
    ) {
        guard !self.isFull else {
            self.counts.skipped += 1
            return done(.failed, nil)
        }
        self.inFlight += 1
        let request = LoadSender.Request(
            body: body,
            isRead: isRead,
            namesRegion: self.alwaysNamesRegion,
            isMarked: self.marksRequests,
            usesOwnConnection: usesOwnConnection
        )
        // A client leaves a region after two failures, so this lets it try every region.
        self.attempt(request, start: start, attemptsLeft: 2 * self.preference.order.count) {
            self.inFlight -= 1
            done(self.count($0, isRead: isRead), $0)
        }
    }

    /// Reports a request that was due but not sent, so that the region's metrics include it.
    public func countUnsent() { self.unsent?.countFailure(in: self.target) }

    private func attempt(
        _ request: LoadSender.Request,
        start: UInt64,
        attemptsLeft: Int,
        done: @escaping (ReceivedResponse?) -> Void
    ) {
        self.sendOnce(request, start: start, in: self.target) { result in
            var isRepeatable = request.isRead
            if case .failure(let failure) = result, failure.isUnreachable { isRepeatable = true }
            guard case .failover = self.routing, Self.isFailure(result), isRepeatable,
                attemptsLeft > 1, !self.isFull
            else { return done(try? result.get()) }
            self.attempt(request, start: self.loop.now, attemptsLeft: attemptsLeft - 1, done: done)
        }
    }

    private func sendOnce(
        _ request: LoadSender.Request,
        start: UInt64,
        in region: String,
        done: @escaping (Result<ReceivedResponse, HTTPFailure>) -> Void
    ) {
        self.senders[region]!.send(request, until: start + self.timeout) { result in
            self.recordHealth(isSuccess: !Self.isFailure(result), in: region, start: start)
            done(result)
        }
    }

    /// A client error, such as throttling, shows that the region is up.
    private static func isFailure(_ result: Result<ReceivedResponse, HTTPFailure>) -> Bool {
        (try? result.get())?.status ?? 500 >= 500
    }

    private func count(_ response: ReceivedResponse?, isRead: Bool) -> ClientAttempt.Outcome {
        if response?.status == 200 {
            if isRead { self.counts.reads += 1 } else { self.counts.writes += 1 }
            return .served
        }
        self.counts.failed += 1
        guard let response else {
            self.counts.lastError = "no response"
            return .none
        }
        let error = (try? JSONValue(parsing: Array(response.body)))?.errorName
        self.counts.lastError = error ?? "status \(response.status)"
        let rejections = ["ConditionalCheckFailedException", "ReplicatedWriteConflictException"]
        return rejections.contains(error ?? "") ? .rejected : .failed
    }

    // MARK: Failover

    /// Sends a health check to each region that the clients have left.
    public func checkAvoidedRegions(_ makeCheck: () -> JSONValue) {
        for region in self.preference.avoided {
            guard let sender = self.senders[region], !sender.isChecking else { continue }
            sender.isChecking = true
            let check = LoadSender.Request(
                body: makeCheck(),
                isRead: true,
                isMarked: self.marksRequests
            )
            self.sendOnce(check, start: self.loop.now, in: region) { _ in sender.isChecking = false
            }
        }
    }

    private func recordHealth(isSuccess: Bool, in region: String, start: UInt64) {
        let now = self.loop.now
        if !isSuccess, region == self.target {
            self.failures = (self.recentFailure(at: now) ?? now, now)
        }
        guard case .failover = self.routing else { return }
        self.preference.record(isSuccess: isSuccess, in: region, start: start, now: now)
        self.recordRegion(self.target, at: now)
    }

    private func recentFailure(at time: UInt64) -> UInt64? {
        guard let (first, last) = self.failures, first <= time, last + Self.incidentGap >= time
        else { return nil }
        return first
    }

    /// Reconnects if the global endpoint offers only other regions than the clients' current one.
    public func followDNS(to regions: [String]) {
        guard !regions.isEmpty, !regions.contains(where: { $0 == self.servedBy }) else { return }
        self.senders[self.target]?.reconnect()
    }

    /// Records which region serves the clients, and reports a change as a move.
    public func recordRegion(_ region: String, at time: UInt64) {
        guard region != self.servedBy, let former = exchange(&self.servedBy, with: region) else {
            return
        }
        let noticedAt = self.recentFailure(at: time)
        self.failures = nil
        self.onMove(
            Move(clients: self.home, from: former, to: region, noticedAt: noticedAt, at: time)
        )
    }

    /// Waits for the requests in flight, so that the counts are final.
    public func drainAndClose() async {
        while self.inFlight > 0 || self.unsent?.isReporting == true {
            await self.loop.sleep(milliseconds: 10)
        }
        self.close()
    }

    /// Closes the idle connections now, and the others when their requests end.
    public func close() { for sender in self.senders.values { sender.close() } }
}
