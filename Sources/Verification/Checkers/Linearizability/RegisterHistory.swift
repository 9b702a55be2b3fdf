import History

/// The state that a step requires the register to be in.
enum RegisterPrecondition: Equatable {
    case any, nothing, exists
    case item(InternedWriteID)
    case not(InternedWriteID)
}

/// The change that a step makes to the register.
enum RegisterMutation: Equatable {
    case keep, clear
    case set(InternedWriteID)

    var written: InternedWriteID? {
        if case .set(let write) = self { write } else { nil }
    }
}

/// An operation on one key that takes effect atomically at some point in its interval.
struct RegisterStep {
    enum Source: Equatable {
        /// A row of the operations.
        case operation(UInt32)
        /// The row of the apply record for a write replicated from another region.
        case replicated(UInt32)
        /// The item was there before the history began.
        case preexisting(InternedWriteID)
    }

    var call: UInt32
    /// The end position, or `UInt32.max` if the step is not known to have happened.
    var end: UInt32
    var requirement: RegisterPrecondition
    var effect: RegisterMutation
    var source: Source
    /// It certainly happened; otherwise it may be left out.
    var isRequired: Bool
}

/// The steps on one key, in one region or in all, ready to be checked.
struct RegisterHistory {
    var key: Int
    /// Nil for all regions.
    var region: RegionRank?
    var steps: [RegisterStep] = []
}

extension RegisterPrecondition {
    /// Whether the precondition constrains the item without identifying its version.
    var isBlind: Bool {
        switch self {
        case .exists, .not: true
        case .any, .nothing, .item: false
        }
    }

    var isExclusion: Bool {
        if case .not = self { true } else { false }
    }

    var item: InternedWriteID? {
        if case .item(let write) = self { write } else { nil }
    }
}

/// The reason why a register is not searched.
enum RegisterBuildError: Error {
    /// Two records already contradict each other.
    case contradiction(Counterexample)
    /// The history has too little information.
    case unknown(String)
    /// Other regions wrote the key, and no record shows when their writes arrived.
    case foreign
}
