/// Everything that can be checked, by name.
public enum Check: String, CaseIterable, Sendable {
    case linearizability
    case acrossRegions = "across-regions"
    case sameOrder = "same-order"

    case transactions

    case convergence
    case rightWinner = "right-winner"
    case nothingLost = "nothing-lost"
    case monotoneReplicas = "monotone-replicas"
    case noResurrection = "no-resurrection"
    case decisions
    case ties
    case replicasAgree = "replicas-agree"
    case oneStamp = "one-stamp"
    case conflicts

    case readYourWrites = "read-your-writes"
    case monotonicReads = "monotonic-reads"
    case monotonicWrites = "monotonic-writes"
    case writesFollowReads = "writes-follow-reads"

    case pages

    case staleness

    public enum Group: String, CaseIterable, Sendable {
        case linearizable, transactions, lww, sessions, pages, staleness
    }

    public var group: Group {
        switch self {
        case .linearizability, .acrossRegions, .sameOrder: .linearizable
        case .transactions: .transactions
        case .convergence, .rightWinner, .nothingLost, .monotoneReplicas, .noResurrection,
            .decisions, .ties, .replicasAgree, .oneStamp, .conflicts:
            .lww
        case .readYourWrites, .monotonicReads, .monotonicWrites, .writesFollowReads: .sessions
        case .pages: .pages
        case .staleness: .staleness
        }
    }

    /// What it asks of the history, in one sentence.
    public var question: String {
        switch self {
        case .linearizability:
            "each key of a region behaves like one register, in an order that real time allows"
        case .acrossRegions:
            "each key behaves like one register in all regions together, as real time allows"
        case .sameOrder: "all regions apply the same versions of a key in the same order"
        case .transactions:
            "transactions and single writes of a region fit one order, which real time allows"
        case .convergence: "all replicas of a key hold the same at the end"
        case .rightWinner: "where they agree, they hold the version with the greatest stamp"
        case .nothingLost: "no region ends behind a write that was acknowledged"
        case .monotoneReplicas: "stamps that a replica applies to a key only grow"
        case .noResurrection: "no older version returns after a delete"
        case .decisions: "each decision follows the two stamps it compared"
        case .ties: "equal times are decided alike everywhere: the higher rank wins"
        case .replicasAgree: "replicas of a region apply the same at the same place of the log"
        case .oneStamp: "a write has one stamp, wherever it is seen"
        case .conflicts: "what lost to whom: counted and listed, never wrong"
        case .readYourWrites: "a client's read shows its own earlier write, or a later one"
        case .monotonicReads: "a client's read is never older than its earlier read"
        case .monotonicWrites: "a client's later write beats its earlier one"
        case .writesFollowReads: "a client's write beats what the client had read"
        case .pages:
            "queries and scans show nothing twice, miss nothing that was there, and keep the order"
        case .staleness: "how far reads lag behind acknowledged writes"
        }
    }

    /// Whether it looks at nothing but what replicas hold at the end.
    var needsFinals: Bool { self == .convergence || self == .rightWinner || self == .nothingLost }

    /// Whether it asks what only a strong table promises.
    var isOfStrongTables: Bool { self == .acrossRegions || self == .sameOrder }

    /// What ``CheckResult/judged`` counts.
    public var subject: String {
        switch self {
        // Each region's copy of a key is judged for itself.
        case .linearizability: "keys by region"
        case .transactions: "transactions"
        case .acrossRegions, .sameOrder, .convergence, .rightWinner, .noResurrection, .conflicts:
            "keys"
        case .nothingLost, .oneStamp, .monotonicWrites, .writesFollowReads: "writes"
        case .monotoneReplicas, .decisions, .ties, .replicasAgree: "decisions"
        case .readYourWrites, .monotonicReads, .staleness: "reads"
        case .pages: "pages"
        }
    }
}

/// Which checks to run, how strictly, and at what cost.
public struct CheckPlan: Sendable {
    /// Nil for all that the history's contents allow.
    ///
    /// A check that is named and has nothing to judge is left out, and unknown when none of those
    /// named in its group has anything to judge.
    public var checks: [Check]?
    /// The greatest staleness that is good; nil only measures.
    public var stalenessMax: UInt64?
    /// Sessions hold for eventually consistent reads and across regions, too.
    ///
    /// DynamoDB promises them for strongly consistent reads in the region of the write only.
    public var isStrict = false
    /// Every table is asked what a strong one promises, whatever the history says of it.
    public var takesAllForStrong = false
    /// How many steps the search for a linear order may take for one key.
    public var stepsMax = 20_000_000
    /// How many configurations it may remember for one key, at 32 bytes each.
    public var configurationsMax = 2_000_000

    public init(checks: [Check]? = nil) { self.checks = checks }

    /// All checks of some groups.
    public init(groups: [Check.Group]) {
        self.checks = Check.allCases.filter { groups.contains($0.group) }
    }
}
