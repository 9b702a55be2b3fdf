import EventLoop
import OperatingSystem
import Primitives
import SkippingClock

/// Accepts the customers' connections and runs the health checks, on a loop of its own.
final class ReverseProxy {
    private static let connectionsMax = 4_096
    /// The number of further connections that stay open to read their rejection.
    private static let rejectionsMax = 256

    /// The common port, and then one for each location.
    private(set) var ports: [UInt16] = []
    private let loop: EventLoop
    private let shared: SharedRoutingState
    private let abandoned: AbandonedCalls
    private var listeners: [TCPListener] = []
    private var timers: [LoopTimer] = []
    private var monitor: ReadabilityMonitor?
    private var connections: [ObjectIdentifier: CustomerConnection] = [:]

    /// Listens, but serves nothing before ``run()``.
    ///
    /// A byte on the socket `control` reports that a link has changed, and its end stops the proxy.
    init(
        _ settings: RouterSettings,
        shared: SharedRoutingState,
        control: Int32,
        clockOrigin: Nanoseconds
    ) throws(LoopError) {
        (self.loop, self.shared) = (try EventLoop(), shared)
        self.loop.origin = clockOrigin
        self.abandoned = AbandonedCalls(shared: shared, on: self.loop)
        let accept = { [unowned self] (tcp: TCPConnection) in self.accept(tcp, location: nil) }
        if let port = settings.port {
            self.listeners = try self.loop.listenOnLocalhost(port: port, onAccept: accept)
        } else {
            // A port that the kernel picks on 127.0.0.1 may be taken on `::1`.
            self.listeners = [try self.loop.listen(port: 0, onAccept: accept)]
        }
        self.ports = [self.listeners[0].port]
        for location in settings.customers.regions.indices {
            let listener = try self.loop.listen(port: 0) { [unowned self] in
                self.accept($0, location: location)
            }
            self.listeners.append(listener)
            self.ports.append(listener.port)
        }
        self.monitor = try self.loop.onReadable(control) { [unowned self] in
            var byte: UInt8 = 0
            guard read(control, &byte, 1) != 0 else { return self.stop(closing: control) }
            for connection in self.connections.values { connection.advance() }
        }
        let checker = ServiceHealthChecker(
            path: settings.healthPath,
            settings: settings.routing,
            shared: shared,
            loop: self.loop
        )
        let sweep = self.loop.startTimer(afterNanoseconds: 0, everyNanoseconds: .seconds(5)) {
            for connection in self.connections.values { connection.closeIfIdle() }
            self.abandoned.closeOldConnections()
        }
        self.timers = settings.hasChecks ? [checker.start(), sweep] : [sweep]
    }

    /// Returns when the proxy has stopped and its last health check has ended.
    func run() {
        SharedClock.current?.checkMessagesOfThisThread()
        withExtendedLifetime(self) { self.loop.run() }
    }

    private func accept(_ tcp: TCPConnection, location: Int?) {
        let connection = CustomerConnection(
            tcp,
            location: location,
            shared: self.shared,
            abandoned: self.abandoned,
            on: self.loop
        )
        let key = ObjectIdentifier(connection)
        self.connections[key] = connection
        connection.start { self.connections[key] = nil }
        guard self.connections.count > Self.connectionsMax else { return }
        let limit = "more than \(Self.connectionsMax) connections are open; use fewer"
        connection.reject(nil, status: 503, because: limit)
        if self.connections.count > Self.connectionsMax + Self.rejectionsMax { tcp.abort() }
    }

    private func stop(closing control: Int32) {
        for listener in self.listeners { listener.close() }
        for timer in self.timers { timer.cancel() }
        for connection in self.connections.values { connection.reset() }
        self.abandoned.stop()
        self.monitor?.close()
        close(control)
    }
}
