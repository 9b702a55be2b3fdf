public import JSON

/// What a supervisor tells an agent, four times a second and whenever it changes.
///
/// It says what should be, so one that is lost or comes twice does no harm.
public struct AgentOrder: Message, Equatable {
    /// What the node's process should be.
    public enum Wish: String, JSONEnum {
        case running, frozen, dead
    }

    /// What is asked once.
    public enum Deed: String, JSONEnum {
        /// Try a node again that has ended for its data.
        case start
        /// Delete its data: it has lost its disk.
        case erase
        /// Delete all: it has never been in a cluster.
        case forget
        /// Undo every fault, and take orders from anybody.
        case detach
    }

    /// Who gives it, for people; no two supervisors say the same.
    public var supervisor = ""
    /// Of its topology: the agent of another cluster takes no orders.
    public var shape = ""
    /// An order that a later one has overtaken is not carried out.
    public var sequence: UInt64 = 0
    public var wish = Wish.running
    @Omitted public var deed: Deed?
    /// While the agent reports earlier ones.
    @Omitted public var keys: SavedKeys?
    public init() {}
}
