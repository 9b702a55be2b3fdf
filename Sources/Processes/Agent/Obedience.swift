public import ControlAPI
public import Primitives

/// Whose orders an agent takes, and for how long they hold.
///
/// It has one supervisor at a time: two would undo each other's faults. Orders lapse when their
/// supervisor is not heard any more, so that no fault outlives whoever knew of it.
public struct Obedience: Sendable {
    public enum Verdict: Equatable, Sendable {
        case obey
        /// A later order has come before it.
        case overtaken
        /// It obeys this other one.
        case refuse(String)
    }

    /// After so long without a word another supervisor may take over.
    public static let tenure: Nanoseconds = .seconds(5)

    private let patience: Nanoseconds
    private var supervisor: (name: String, sequence: UInt64, heardAt: UInt64)?
    /// The supervisor has left, or was given up.
    private var hasEnded = true

    /// `patience` is how long orders hold.
    public init(patience: Nanoseconds) { self.patience = patience }

    public mutating func take(_ order: AgentOrder, now: UInt64) -> Verdict {
        if let known = self.supervisor {
            if known.name == order.supervisor {
                guard order.sequence > known.sequence else { return .overtaken }
            } else if !self.hasEnded, now - min(now, known.heardAt) < Self.tenure {
                return .refuse(known.name)
            }
        }
        self.supervisor = (order.supervisor, order.sequence, now)
        self.hasEnded = order.deed == .detach
        return .obey
    }

    /// True once, when orders have lapsed.
    public mutating func lapses(now: UInt64) -> Bool {
        guard !self.hasEnded, let known = self.supervisor,
            now - min(now, known.heardAt) > self.patience
        else { return false }
        self.hasEnded = true
        return true
    }
}
