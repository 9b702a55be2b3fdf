import History

/// What a step demands of the register.
enum Requirement: Equatable {
    case any, nothing, exists
    case item(WriteName)
    case not(WriteName)
}

/// What a step does to the register.
enum RegisterEffect: Equatable {
    case keep, clear
    case set(WriteName)

    var written: WriteName? {
        if case .set(let write) = self { write } else { nil }
    }
}

/// One operation on one key as a step of a register: it happens at one moment in its span.
struct Step {
    enum Source: Equatable {
        /// A row of the operations.
        case operation(UInt32)
        /// A row of the decisions: another region's write lands here.
        case landing(UInt32)
        /// The item was there before the history began.
        case earlier(WriteName)
    }

    var call: UInt32
    /// `UInt32.max` while nobody knows that it happened.
    var end: UInt32
    var requirement: Requirement
    var effect: RegisterEffect
    var source: Source
    /// It certainly happened; otherwise it may be left out.
    var isRequired: Bool
}

/// One key in one region or in all, ready to be judged.
struct Register {
    var key: Int
    /// Nil for all regions.
    var region: RegionRank?
    var steps: [Step] = []
}

extension Requirement {
    /// It speaks of the item without naming it.
    var isBlind: Bool {
        switch self {
        case .exists, .not: true
        case .any, .nothing, .item: false
        }
    }

    var isExclusion: Bool {
        if case .not = self { true } else { false }
    }

    var item: WriteName? {
        if case .item(let write) = self { write } else { nil }
    }
}

/// Why a register is not judged by search.
enum RegisterProblem: Error {
    /// Two facts exclude each other already.
    case contradiction(Counterexample)
    /// The history does not say enough.
    case unknown(String)
    /// Other regions wrote the key, and nothing tells when their writes landed here.
    case foreign
}
