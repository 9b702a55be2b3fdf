public import CommandKit
public import Dashboard

/// The supervisor's log, and the latest events for `atoll status`.
@MainLoop public final class EventLog {
    public struct Event: Sendable {
        /// When the event happened, on the loop's clock.
        public var at: UInt64
        public var kind: TimelineEvent.Kind
        public var text: String
        /// The name of the fault that the event belongs to.
        public var fault: String?
    }

    /// The latest events, the oldest first.
    public private(set) var events: [Event] = []
    /// Receives each event as it is added.
    public var observer: (Event) -> Void = { _ in }

    private static let eventsMax = 100

    public func add(_ event: Event) {
        self.observer(event)
        let index = self.events.lastIndex { $0.at <= event.at }.map { $0 + 1 } ?? 0
        self.events.insert(event, at: index)
        if self.events.count > Self.eventsMax { self.events.removeFirst() }
        self.print(event.text)
    }

    public func print(_ line: String) { Console().print(line + "\n") }
}
