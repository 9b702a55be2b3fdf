import CommandKit
public import ControlAPI
import RequestFaults
import Topology
import UserText

extension RequestFaultSpec {
    /// Validates a request fault; the rule gets its ID when it enters the plan.
    init(_ options: FaultSpec.RequestFaultOptions) throws(FaultError) {
        guard RequestFaultEffect(rawValue: options.effect) != nil else {
            let known = RequestFaultEffect.allCases.map(\.rawValue)
            let near = SpellingSuggestion.nearest(to: options.effect, among: known)
            throw FaultError(
                "unknown effect \(TextEscaper.escapeForTerminal(options.effect))",
                hint: (near.map { "Did you mean \($0)? " } ?? "")
                    + "Valid effects: \(known.joined(separator: ", "))."
            )
        }
        self.init {
            ($0.effect, $0.selector) = (options.effect, options.selector)
            ($0.error, $0.latencyUs) = (options.error, options.latencyUs)
        }
        try self.validate()
    }

    /// Validates the outage of an endpoint for some of its requests.
    init(_ outage: Outage, for selector: RequestSelector, in region: String) throws(FaultError) {
        self.init {
            ($0.effect, $0.selector, $0.error) = (outage.shape.rawValue, selector, outage.error)
            $0.selector.region = region
            if outage.shape == .slow { $0.latencyUs = outage.latency / 1_000 }
            if outage.inFlight == .deliver { $0.deliversInFlight = true }
        }
        try self.validate()
    }

    private func validate() throws(FaultError) {
        let selector = self.selector
        guard (1...RequestSelector.fullSharePpm).contains(selector.sharePpm ?? 1) else {
            throw FaultError("--share must be more than 0% and at most 100%")
        }
        guard selector.seed == nil || selector.sharePpm != nil else {
            throw FaultError("--seed requires --share", hint: "For example: --share 10% --seed 7")
        }
        if let key = selector.key { try KeyPattern.validate(key) }
        do throws(RequestFaultRule.ValidationError) {
            _ = try RequestFaultRule(
                effect: self.effect,
                operations: selector.operations,
                index: selector.index,
                key: selector.key,
                nth: selector.nth,
                times: selector.times,
                error: self.error,
                latencyUs: self.latencyUs
            )
        } catch {
            throw FaultError(TextEscaper.escapeForTerminal(error.message, max: 1_000))
        }
        let selectsRequests = selector.operations != nil || selector.index != nil
        guard !self.isForTriggers || !selectsRequests else {
            throw FaultError(
                "duplicate-delivery applies to triggers, which have no operation or index",
                hint: "Select their batches with --table, --key or --region."
            )
        }
    }

    /// Whether the nodes apply the rule to their triggers; the gateway applies all others.
    public var isForTriggers: Bool { self.effect == RequestFaultEffect.duplicateDelivery.rawValue }

    /// The effect and its parameters in a fault's title: `lost-response reset`, `delay +2s`.
    var effectText: String {
        let latency = self.latencyUs.map { "+" + UnitValueParser.format(nanoseconds: $0 * 1_000) }
        return [self.effect, self.error.map { TextEscaper.escapeForTerminal($0) }, latency]
            .compactMap { $0 }
            .joined(separator: " ")
    }
}

extension RequestSelector {
    static let fullSharePpm: UInt64 = 1_000_000

    /// Whether chance decides which requests are selected.
    public var isRandom: Bool { self.sharePpm ?? Self.fullSharePpm < Self.fullSharePpm }

    /// Whether every request of the region is selected.
    var selectsAll: Bool {
        let counts = [self.nth, self.times]
        return !self.isRandom && self.operations ?? [] == [] && counts == [nil, nil]
            && [self.table, self.index, self.key] == [nil, nil, nil]
    }

    /// The selection without its region: `30% of PutItem on orders with pk=a* (seed 7)`.
    func describeSelection(of noun: String = "requests") -> String {
        var text = ""
        if self.isRandom, let share = self.sharePpm {
            text += UnitValueParser.format(partsPerMillion: UInt32(share)) + " of "
        }
        let operations = (self.operations ?? []).map { TextEscaper.escapeForTerminal($0) }
        text += operations.isEmpty ? noun : NameListFormatter.format(operations, max: 3)
        if let table = self.table { text += " on \(TextEscaper.escapeForTerminal(table))" }
        if let index = self.index { text += " using \(TextEscaper.escapeForTerminal(index))" }
        if let key = self.key { text += " with \(TextEscaper.escapeForTerminal(key))" }
        let numbers = zip(["nth", "times", "seed"], [self.nth, self.times, self.seed])
            .compactMap { name, value in value.map { "\(name) \($0)" } }
        return numbers.isEmpty ? text : "\(text) (\(numbers.joined(separator: ", ")))"
    }
}

extension KeyPattern {
    static func validate(_ text: String) throws(FaultError) {
        do throws(SyntaxError) {
            _ = try KeyPattern(text)
        } catch {
            throw FaultError(
                "--key \(TextEscaper.escapeForTerminal(text)) is invalid: \(error.message)"
            )
        }
    }
}

extension FaultSpec {
    /// Sets the seed of a random share of requests, unless the user has chosen one.
    public func withDefaultSeed(_ seed: UInt64) -> FaultSpec {
        switch self {
        case .request(var options) where options.selector.isRandom:
            options.selector.seed = options.selector.seed ?? seed
            return .request(options)
        case .endpoint(var options) where options.selector?.isRandom == true:
            options.seed = options.seed ?? seed
            return .endpoint(options)
        default: return self
        }
    }
}
