public import JSON

/// The desired state that a supervisor sends an agent, four times a second and on every change.
///
/// It is declarative, so a lost or duplicated order does no harm.
public struct AgentDesiredState: ControlAPIMessage, Equatable {
    /// The desired state of the node's process.
    public enum DesiredProcessState: String, JSONEnum {
        case running, frozen, dead
    }

    /// A one-time action.
    public enum OneTimeNodeAction: String, JSONEnum {
        /// Start the node again, even if it exited because of corrupt data.
        case start
        /// Delete the node's data, as if it had lost its disk.
        case erase
        /// Delete everything, as if the node had never been in a cluster.
        case forget
        /// Undo every fault, and accept any supervisor.
        case detach
    }

    /// The sender's unique, human-readable name.
    public var supervisor = ""
    /// The digest of the sender's topology; an agent of another cluster rejects the order.
    public var shape = ""
    /// The sequence number; the agent ignores an order that a later one has overtaken.
    public var sequence: UInt64 = 0
    public var wish = DesiredProcessState.running
    @OmitIfNil public var deed: OneTimeNodeAction?
    /// The KMS keys, which are sent while the agent reports older ones.
    @OmitIfNil public var keys: KMSKeyState?
    public init() {}
}
