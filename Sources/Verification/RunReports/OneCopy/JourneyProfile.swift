/// What the file says about a journey, and what a rehearsal showed.
public struct JourneyProfile: Sendable {
    public struct Step: Sendable {
        public var name: String
        /// Whether the step sent a write or called an outside service in the rehearsal.
        public var isChange = false
        /// Whether the step is a GET whose writes come after its response, as in a visit counter.
        public var writesOnlyInBackground = false
        /// Whether later steps may depend on its response.
        public var savesValues = false
        /// Whether the step is repeated in every region after convergence.
        public var isFinal = false
        public var isFresh = false
        public var hasRetries = false
        public var callsOutside = false
        public var requestCount = 0, writeCount = 0
        /// The number of items whose changes the step sent from the first region to the second.
        public var replicatedItemCount = 0
        /// The seconds after which the items that the step wrote expire.
        public var lifetimes: [Int] = []
        /// The paths of the response that are not compared, and the lists whose order is not.
        public var ignored: [String] = [], unordered: [String] = []

        public init(name: String) { self.name = name }
    }

    /// One entry of `customers.others`.
    public struct Other: Sendable {
        public var name: String
        /// Its calls, as indexes of ``JourneyProfile/steps``.
        public var steps: Range<Int>
        /// The number of the journey's calls that must precede it, because they save its values.
        public var earliestPosition: Int
        /// The first position in the journey at which its calls succeed on one copy.
        public var usualPosition: Int

        public init(name: String, steps: Range<Int>, earliestPosition: Int) {
            (self.name, self.steps, self.earliestPosition) = (name, steps, earliestPosition)
            self.usualPosition = earliestPosition
        }
    }

    /// The steps of the journey, and then those of the others.
    public var steps: [Step]
    public let others: [Other]
    /// The regions that have a copy.
    public var regions: [String]
    /// Whether two customers use the same items.
    public var hasRivals = false
    public var readsIndex = false
    /// Whether a function or a worker acts after the calls.
    public var hasBackgroundWork = false
    /// Whether a table replicates asynchronously, so that a trial can hold its changes.
    public var canHoldReplication = true
    /// Whether the copies are processes with a network between them, which a trial can cut.
    public var canCutCopies = false
    public var strongTables: Set<String> = []
    /// The tables that lack a replica in one of the regions.
    public var regionalTables: Set<String> = []
    /// The texts that name a region or the address of a copy, which responses may repeat.
    public var placeNames: [String] = []

    public init(steps: [Step], others: [Other] = [], regions: [String]) {
        precondition(!steps.isEmpty && regions.count > 1, "trials need a step and two regions")
        (self.steps, self.others, self.regions) = (steps, others, regions)
    }

    /// The number of the journey's own steps.
    var length: Int { self.others.first?.steps.lowerBound ?? self.steps.count }

    /// The journey's own steps that change something.
    var changes: [Int] { (0..<self.length).filter { self.steps[$0].isChange } }

    /// Returns the name of a ``Caller`` in reports.
    public func name(ofCaller caller: Int) -> String {
        guard caller < Caller.firstOther else {
            return self.others[caller - Caller.firstOther].name
        }
        return Caller.customerNames[caller]
    }

    /// Such as `A2` for the first customer's second call, or `warehouse1`.
    func label(of call: PlannedCall) -> String {
        let first = self.others.first { $0.steps.contains(call.step) }?.steps.lowerBound ?? 0
        return "\(self.name(ofCaller: call.customer))\(call.step - first + 1)"
    }
}

/// The numbers of those who call in a play.
///
/// A play has the first customer, and at most one more caller.
public enum Caller {
    public static let customer = 0
    /// A second customer, who has other values except for `{shared}`.
    public static let rival = 1
    /// The first customer on another device, with the same values and cookies.
    public static let secondDevice = 2
    /// The first of the others, who use the first customer's values and cookies of their own.
    public static let firstOther = 3

    public static let customerNames = ["A", "B", "A'"]
}
