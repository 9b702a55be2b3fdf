public import ControlAPI
public import Primitives

/// Tracks which supervisor controls an agent, and when its commands expire.
///
/// An agent has one supervisor at a time, because two would undo each other's faults. Commands
/// expire when their supervisor goes silent, so that no fault outlives it.
public struct SupervisorLease: Sendable {
    public enum CommandDecision: Equatable, Sendable {
        case accept
        /// A later command has already arrived.
        case outdated
        /// The named supervisor holds the lease.
        case reject(String)
    }

    /// The silence after which another supervisor may take over.
    public static let takeoverDelay: Nanoseconds = .seconds(5)

    private let timeout: Nanoseconds
    private var supervisor: (name: String, sequence: UInt64, heardAt: UInt64)?
    /// Whether the supervisor has detached or timed out.
    private var hasEnded = true

    /// `timeout` is how long commands stay in effect without contact.
    public init(timeout: Nanoseconds) { self.timeout = timeout }

    public mutating func admitCommand(_ command: AgentDesiredState, now: UInt64) -> CommandDecision
    {
        if let known = self.supervisor {
            if known.name == command.supervisor {
                guard command.sequence > known.sequence else { return .outdated }
            } else if !self.hasEnded, now - min(now, known.heardAt) < Self.takeoverDelay {
                return .reject(known.name)
            }
        }
        self.supervisor = (command.supervisor, command.sequence, now)
        self.hasEnded = command.deed == .detach
        return .accept
    }

    /// Returns true exactly once, when the lease expires.
    public mutating func expireIfDue(now: UInt64) -> Bool {
        guard !self.hasEnded, let known = self.supervisor,
            now - min(now, known.heardAt) > self.timeout
        else { return false }
        self.hasEnded = true
        return true
    }
}
