import CommandKit
import EventLoop
import Glibc
import HTTP
import HTTPClient
import JSON

/// The view while it is seen: joins keys, the cluster's film and the clock to what `TopState` makes
/// of them, and draws that four times a second.
@MainLoop final class TopView {
    private var state: TopState
    private var cluster: ClusterState
    private let terminal: TerminalDevice
    private let loop: EventLoop
    private let http: HTTPClient
    private var end: CheckedContinuation<Void, Never>?

    /// When the newest moment came, on the loop's clock, and how long after the one before.
    private var heardAt: UInt64
    private var pause: UInt64 = 0

    private static let interval: UInt64 = 250_000_000
    private static let retryAfter: UInt64 = 500_000_000
    /// A cluster that is busy takes its time.
    private static let silentAfter: UInt64 = 3_000_000_000
    private static let patienceMilliseconds: UInt64 = 180_000

    init(_ state: TopState, _ cluster: ClusterState, _ terminal: TerminalDevice, on loop: EventLoop)
    {
        self.state = state
        self.cluster = cluster
        self.terminal = terminal
        self.loop = loop
        self.http = HTTPClient(loop)
        self.heardAt = loop.now
    }

    /// Returns when somebody wants to leave.
    func run() async throws(LoopError) {
        for number in [SIGINT, SIGTERM, SIGHUP] { try self.loop.onSignal(number) { self.leave() } }
        try self.loop.onSignal(SIGWINCH) { self.resize() }
        try self.loop.onSignal(SIGTSTP) {
            self.terminal.leave()
            // Returns once the shell has brought this back; nothing may be drawn before.
            Self.stop()
            self.comeBack()
        }
        try self.loop.onSignal(SIGCONT) { self.comeBack() }
        let input = try self.loop.onInput(STDIN_FILENO) { self.readKeys() }
        self.terminal.enter()
        self.listen()
        let timer = self.loop.timer(afterNanoseconds: 0, everyNanoseconds: Self.interval) {
            self.tick()
        }
        await withCheckedContinuation { self.end = $0 }
        timer.cancel()
        input.close()
        self.terminal.leave()
    }

    /// Stops as if nobody had asked for the signal: without a shell that could go on with this
    /// process, as in `ssh -t HOST atoll top`, the system does not stop it.
    private static func stop() {
        var (plain, former) = (sigaction(), sigaction())
        sigaction(SIGTSTP, &plain, &former)
        raise(SIGTSTP)
        sigaction(SIGTSTP, &former, nil)
    }

    private func comeBack() {
        self.terminal.enter()
        self.resize()
    }

    private func leave() {
        self.end?.resume()
        self.end = nil
    }

    // MARK: Drawing

    private func tick() {
        let now = self.loop.now
        let quiet = now - min(self.heardAt, now)
        self.state.timePassed(sinceNews: quiet / 1_000)
        if self.state.screen.contact == .live, quiet > Self.silentAfter + 2 * self.pause {
            self.state.contactChanged(to: .silent)
        }
        self.draw()
    }

    private func draw() {
        guard self.end != nil else { return }
        if !self.terminal.show(self.state.screen.frame) { self.leave() }
    }

    private func resize() {
        if let size = TerminalDevice.size { self.state.resized(to: size) }
        self.terminal.forget()
        self.draw()
    }

    // MARK: The cluster

    /// Follows the live film: server-sent events, and a new connection whenever one ends.
    private func listen() {
        let port = self.cluster.controlPort
        self.loop.connect(port: port) { result in
            guard case .success(let tcp) = result else { return self.listenLater() }
            var events = ServerSentEvents()
            tcp.onRead = { bytes in
                for event in events.read(bytes) {
                    guard let data = try? JSONValue(parsing: event.data) else { continue }
                    self.received(event.name, data)
                }
                if events.isRefused { tcp.abort() }
            }
            tcp.onClose = { _ in self.listenLater() }
            let target = "/v1/film/live?every=\(Self.interval / 1_000_000)"
            tcp.write(HTTPRequestBuilder.control("GET", target, host: "127.0.0.1:\(port)").bytes())
        }
    }

    private func listenLater() {
        self.loop.timer(afterNanoseconds: Self.retryAfter) { self.listenAgain() }
    }

    /// The cluster has ended, or only its answer has: its directory tells.
    private func listenAgain() {
        do throws(ClusterError) {
            self.cluster = try ClusterDirectory.running(named: self.cluster.name)
            self.listen()
        } catch {
            self.state.contactChanged(to: .ended)
            self.listenLater()
        }
    }

    private func received(_ name: String, _ data: JSONValue) {
        guard self.state.received(name, data) else { return }
        guard name == "film" || name == "moment" else {
            // That something was broken is seen at once.
            if name == "fault" { self.draw() }
            return
        }
        let now = self.loop.now
        self.pause = name == "film" ? 0 : now - self.heardAt
        self.heardAt = now
        self.state.contactChanged(to: .live)
    }

    // MARK: Keys

    private func readKeys() {
        guard let keys = self.terminal.keys() else { return self.leave() }
        for key in keys {
            switch self.state.pressed(key) {
            case .leave: return self.leave()
            case .redraw: self.terminal.forget()
            case .ask(let method, let target, let body, let deed):
                self.ask(method, target, body, deed)
            case nil: break
            }
        }
        self.draw()
    }

    private func ask(_ method: String, _ target: String, _ body: JSONValue, _ deed: Int) {
        let request = HTTPClient.Request(
            method,
            target,
            port: self.cluster.controlPort,
            body: body,
            timeoutMilliseconds: Self.patienceMilliseconds
        )
        MainLoop.start {
            switch await self.http.send(request) {
            case .success(let answer):
                self.state.answered(deed, answer.status, answer.json ?? .null)
            case .failure(let failure): self.state.failed(deed, failure.description)
            }
            self.draw()
        }
    }
}
