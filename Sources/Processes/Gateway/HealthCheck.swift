import EventLoop
import HTTP
import HTTPClient

/// Records when a region had its last request, so that an idle one is checked less often.
final class Activity {
    private let idleAfter: UInt64
    @exclusivity(unchecked) var lastRequestAt: UInt64

    init(idleAfter: UInt64, now: UInt64) { (self.idleAfter, self.lastRequestAt) = (idleAfter, now) }

    func isIdle(now: UInt64) -> Bool { now > self.lastRequestAt + self.idleAfter }
}

/// Sends `GET /` to a node periodically on one connection, and reports the node's health.
final class HealthCheck {
    /// How a node's answer begins that some others of its region do not hear.
    private static let partial = Array("not heard by all".utf8)
    private static let request =
        HTTPRequestBuilder(method: "GET", target: "/", host: "127.0.0.1").bytes()

    private let activity: Activity
    private let port: UInt16
    private let loop: EventLoop
    private let limits: GatewayLimits
    private let report: (NodePool.Health) -> Void
    private var tcp: TCPConnection?
    private var isConnecting = false
    private var isStopped = false
    /// When the question under way was asked, later by what the gateway itself stood still for;
    /// nil between questions.
    private var askedAt: UInt64?
    /// When the timer should fire.
    private var dueAt: UInt64 = 0
    private var timer: LoopTimer?
    /// The end of the startup grace period; zero once the node has been ready.
    private var graceEndsAt: UInt64 = 0

    init(
        _ port: UInt16,
        _ loop: EventLoop,
        _ limits: GatewayLimits,
        _ activity: Activity,
        _ report: @escaping (NodePool.Health) -> Void
    ) {
        self.activity = activity
        self.port = port
        self.loop = loop
        self.limits = limits
        self.report = report
    }

    func start() {
        self.graceEndsAt = self.loop.now + self.limits.startupGrace
        self.ask()
    }

    func stop() {
        self.isStopped = true
        self.timer?.cancel()
        self.tcp?.abort()
    }

    /// Asks without waiting for the interval.
    func now() {
        guard !self.isStopped, self.askedAt == nil, !self.isConnecting else { return }
        self.timer?.cancel()
        self.ask()
    }

    private func again(after delay: UInt64) {
        guard !self.isStopped else { return }
        self.timer?.cancel()
        self.dueAt = self.loop.now + delay
        self.timer = self.loop.timer(afterNanoseconds: delay) { self.ask() }
    }

    private func ask() {
        guard !self.isStopped else { return }
        if var askedAt = self.askedAt {
            let now = self.loop.now
            // A gateway that was paused or busy has not listened: the answer may be here, unread.
            askedAt += now - min(now, max(self.dueAt, askedAt))
            self.askedAt = askedAt
            let silence = now - askedAt
            if silence >= self.limits.downAfter {
                self.report(.down)
                self.tcp?.abort()
            } else if silence >= self.limits.suspectAfter {
                self.report(.suspect)
            }
            self.again(after: min(self.limits.healthInterval, self.limits.suspectAfter / 2))
            return
        }
        guard let tcp = self.tcp else { return self.connect() }
        self.askedAt = self.loop.now
        tcp.write(Self.request)
        self.again(after: self.limits.healthInterval)
    }

    private func connect() {
        guard !self.isConnecting else { return }
        self.isConnecting = true
        self.loop.connect(port: self.port) { result in
            self.isConnecting = false
            switch result {
            case .success(let tcp):
                self.tcp = tcp
                tcp.readResponses { self.received($0) }
                tcp.onClose = { _ in self.closed() }
                if self.isStopped { tcp.abort() } else { self.ask() }
            case .failure: self.retry(reporting: .down)
            }
        }
    }

    private func received(_ response: ReceivedResponse) {
        self.askedAt = nil
        // A node that is cut off from its region returns 503. It is only suspect, because it
        // still serves eventually consistent reads.
        guard response.status == 200 else {
            return self.retry(reporting: response.status == 503 ? .suspect : .down)
        }
        self.graceEndsAt = 0
        self.report(response.body.starts(with: Self.partial) ? .partial : .healthy)
        let (now, limits) = (self.loop.now, self.limits)
        let isIdle = self.activity.isIdle(now: now)
        let interval = isIdle ? limits.idleHealthInterval : limits.healthInterval
        // All nodes are checked at the same multiples, so the gateway wakes once for them.
        self.again(after: interval - now % interval)
    }

    /// During the grace period the node's health stays unknown, which keeps requests queued.
    private func retry(reporting health: NodePool.Health) {
        guard self.loop.now >= self.graceEndsAt else {
            return self.again(after: self.limits.startupRetryInterval)
        }
        self.report(health)
        self.again(after: self.limits.retryInterval)
    }

    private func closed() {
        self.tcp = nil
        let wasAsked = self.askedAt.take() != nil
        guard !self.isStopped else { return }
        // An end between questions may be an idle time-out; a refused connection tells the rest.
        if wasAsked { self.report(.down) }
        self.again(after: 0)
    }
}
