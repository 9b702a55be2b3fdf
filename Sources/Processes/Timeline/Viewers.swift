import CommandKit
import ControlServer
import JSON

/// Whoever watches the film: streams of server-sent events, which a browser opens again by itself.
@MainLoop final class Viewers {
    private struct Viewer {
        var stream: EventStream
        /// How often it wants a moment, in milliseconds.
        var interval: UInt64
    }

    private var viewers: [Viewer] = []

    var isEmpty: Bool { self.viewers.isEmpty }

    /// The interval of the one that asks for most; nil when nobody watches.
    var interval: UInt64? { self.viewers.map(\.interval).min() }

    /// Commands need connections, too.
    private static let viewersMax = 64

    func add(_ stream: EventStream, interval: UInt64) {
        if self.viewers.count == Self.viewersMax { self.viewers.removeFirst().stream.close() }
        self.viewers.append(Viewer(stream: stream, interval: interval))
    }

    func send(_ event: String, _ data: [UInt8]) {
        self.viewers.removeAll { !$0.stream.send(event, data) }
    }

    func send(_ event: String, _ data: JSONValue) {
        if !self.isEmpty { self.send(event, data.serialized()) }
    }
}
