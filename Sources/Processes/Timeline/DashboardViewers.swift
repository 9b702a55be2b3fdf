import CommandKit
import ControlServer
import JSON

/// The server-sent event streams of open dashboards, which browsers reconnect automatically.
@MainLoop final class DashboardViewers {
    private struct Viewer {
        var stream: EventStream
        /// The requested interval between samples, in milliseconds.
        var interval: UInt64
    }

    private var viewers: [Viewer] = []

    var isEmpty: Bool { self.viewers.isEmpty }

    /// The shortest requested interval, or nil without viewers.
    var interval: UInt64? { self.viewers.map(\.interval).min() }

    /// The most viewers, which leaves connections free for commands.
    private static let viewersMax = 64

    func add(_ stream: EventStream, interval: UInt64) {
        if self.viewers.count == Self.viewersMax { self.viewers.removeFirst().stream.close() }
        self.viewers.append(Viewer(stream: stream, interval: interval))
    }

    func broadcast(event: String, data: [UInt8]) {
        self.viewers.removeAll { !$0.stream.send(event: event, data: data) }
    }

    func broadcast(event: String, data: JSONValue) {
        if !self.isEmpty { self.broadcast(event: event, data: data.serialized()) }
    }
}
