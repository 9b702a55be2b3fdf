public import JSON

/// A fault over time, as a band in charts and a line in lists.
public struct TimelineFault: Equatable, Sendable {
    public enum State: String, Sendable {
        /// The fault is active but not yet verified.
        case measuring
        case inForce = "in force"
        case healing, healed
    }

    public var id: String
    public var kind: String
    public var title: String
    public var from: UInt64
    /// The end time; nil while the fault is active.
    public var to: UInt64?
    /// When it will heal by itself.
    public var until: UInt64?
    public var state: State
    /// The affected regions and nodes, as indexes into the timeline's lists.
    public var regions: [Int] = []
    public var nodes: [Int] = []
    /// How the target fails, such as `slow`.
    public var shape: String?
    /// The names of the affected service copies and DAX nodes.
    public var processes: [String] = []
    /// `{"what", "before", "after", "isAsExpected"}`, as probes measured it.
    public var proof: [JSONValue] {
        get { self.startProbes.elements }
        set { self.startProbes.elements = newValue }
    }
    /// The probe results after healing.
    public var healProof: [JSONValue] {
        get { self.healProbes.elements }
        set { self.healProbes.elements = newValue }
    }
    private var startProbes = SerializedJSON()
    private var healProbes = SerializedJSON()

    var heapBytes: Int { self.startProbes.heapBytes + self.healProbes.heapBytes }

    public init(id: String, kind: String, title: String, from: UInt64, state: State) {
        self.id = id
        self.kind = kind
        self.title = title
        self.from = from
        self.state = state
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "id": .string(self.id), "kind": .string(self.kind), "title": .string(self.title),
            "from": .integer(self.from), "to": self.to.map { .integer($0) } ?? .null,
            "until": self.until.map { .integer($0) } ?? .null,
            "state": .string(self.state.rawValue),
            "regions": .array(self.regions.map { .integer($0) }),
            "nodes": .array(self.nodes.map { .integer($0) }), "proof": .array(self.proof),
            "healProof": .array(self.healProof),
        ]
        if let shape = self.shape { json["shape"] = .string(shape) }
        if !self.processes.isEmpty {
            json["processes"] = .array(self.processes.map { .string($0) })
        }
        return json
    }
}

/// An event at one point of a timeline.
public struct TimelineEvent: Sendable {
    public enum Kind: String, Sendable {
        case fault, heal, node, gateway, conflict, table, trigger, cache, program, check, note
        /// The cluster was stopped: nothing comes after it.
        case end
    }

    public var at: UInt64
    public var kind: Kind
    public var text: String
    /// The fault's id, for a fault or heal event.
    public var fault: String?
    /// The winner, loser and margin, for a conflict event.
    public var conflict: JSONValue {
        get { self.details.value }
        set { self.details.value = newValue }
    }
    private var details = SerializedJSON()
    /// The number of events that this one represents, because bursts are aggregated.
    public var count: UInt64 = 1

    var heapBytes: Int { self.text.utf8.count + self.details.heapBytes }

    public init(at: UInt64, _ kind: Kind, _ text: String, fault: String? = nil) {
        self.at = at
        self.kind = kind
        self.text = text
        self.fault = fault
    }

    public var json: JSONValue {
        var members: [JSONValue.Member] = [
            .init("at", .integer(self.at)), .init("kind", .string(self.kind.rawValue)),
            .init("text", .string(self.text)),
        ]
        if let fault { members.append(.init("fault", .string(fault))) }
        let conflict = self.conflict
        if conflict != .null { members.append(.init("conflict", conflict)) }
        if self.count != 1 { members.append(.init("count", .integer(self.count))) }
        return .object(members)
    }
}

extension [TimelineEvent] {
    /// Inserts an event in time order, since some are reported late.
    ///
    /// Over the limit, conflicts are dropped first: thousands of them would otherwise evict their
    /// cause.
    mutating func insertInTimeOrder(_ event: TimelineEvent, limit: Int) {
        self.insert(event, at: self.lastIndex { $0.at <= event.at }.map { $0 + 1 } ?? 0)
        guard self.count > limit else { return }
        let dropped = self.remove(at: self.firstIndex { $0.kind == .conflict } ?? 0)
        // The next conflict inherits the count, so that the events still add up to the total.
        if let next = self.firstIndex(where: { $0.kind == .conflict }) {
            self[next].count += dropped.count
        }
    }
}
