public import JSON

/// What a supervisor tells an agent, four times a second and whenever it changes.
///
/// It says what should be, so one that is lost or comes twice does no harm.
public struct AgentOrder: Equatable, Sendable {
    /// What the node's process should be.
    public enum Wish: String, Sendable {
        case running, frozen, dead
    }

    /// What is asked once.
    public enum Deed: String, Sendable {
        /// Try a node again that has ended for its data.
        case start
        /// Delete its data: it has lost its disk.
        case erase
        /// Delete all: it has never been in a cluster.
        case forget
        /// Undo every fault, and take orders from anybody.
        case detach
    }

    /// Orders are POSTs to it; a GET only asks.
    public static let path = "/agent"

    /// Who gives it, for people; no two supervisors say the same.
    public var supervisor: String
    /// Of its topology: the agent of another cluster takes no orders.
    public var shape: String
    /// An order that a later one has overtaken is not carried out.
    public var sequence: UInt64
    public var wish = Wish.running
    public var deed: Deed?
    /// While the agent reports earlier ones.
    public var keys: SavedKeys?

    public init(from supervisor: String, shape: String, sequence: UInt64) {
        self.shape = shape
        self.supervisor = supervisor
        self.sequence = sequence
    }

    public init?(_ json: JSONValue) {
        guard let supervisor = json["supervisor"]?.string, let sequence = json["sequence"]?.uint64,
            let shape = json["shape"]?.string, let wish = json["wish"]?.string.flatMap(Wish.init)
        else { return nil }
        self.init(from: supervisor, shape: shape, sequence: sequence)
        self.wish = wish
        self.keys = json["keys"].map(SavedKeys.init)
        guard let word = json["deed"]?.string else { return }
        guard let deed = Deed(rawValue: word) else { return nil }
        self.deed = deed
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "supervisor": .string(self.supervisor), "sequence": .integer(self.sequence),
            "shape": .string(self.shape), "wish": .string(self.wish.rawValue),
        ]
        json["deed"] = self.deed.map { .string($0.rawValue) }
        json["keys"] = self.keys?.json
        return json
    }
}
