import History

/// A register's value during the search for a linearization.
struct RegisterState: Equatable {
    let code: UInt64

    static let nothing = RegisterState(code: 0)
    /// An unknown value, used at the start of a truncated history.
    static let anything = RegisterState(code: .max)

    private init(code: UInt64) { self.code = code }
    private init(_ write: InternedWriteID) { self.code = UInt64(write.number) + 1 }

    /// The item that it holds, if that is known.
    var item: InternedWriteID? {
        self == .nothing || self == .anything ? nil : InternedWriteID(UInt32(self.code - 1))
    }

    /// Returns the state after a step, or nil if the step's precondition fails.
    func applying(_ step: RegisterStep) -> RegisterState? {
        var state = self
        switch step.requirement {
        case .any: break
        case .nothing:
            guard self == .nothing || self == .anything else { return nil }
            state = .nothing
        case .exists:
            guard self != .nothing else { return nil }
        case .item(let write):
            guard self == RegisterState(write) || self == .anything else { return nil }
            state = RegisterState(write)
        case .not(let write):
            guard self != RegisterState(write) else { return nil }
        }
        switch step.effect {
        case .keep: return state
        case .clear: return .nothing
        case .set(let write): return RegisterState(write)
        }
    }
}
