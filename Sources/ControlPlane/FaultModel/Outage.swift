import CommandKit
public import ControlAPI
import JSON
public import Primitives
public import Topology

extension OutageKind {
    /// The shapes that an endpoint can have while its nodes stay healthy.
    public static let ofEndpoints: [OutageKind] = [.reject, .silent, .errors, .slow]

    /// Whether clients at the region's endpoint get no response.
    public var isSilent: Bool { self == .silent || self == .cut }
}

/// The outcome of a write that reaches the endpoint of a silent or cut-off region.
public enum InFlightWritePolicy: String, CaseIterable, Sendable {
    /// The write never executes.
    case drop
    /// The write executes after the heal.
    case deliver
}

/// An outage shape with its parameters.
public struct Outage: Equatable, Sendable {
    public var shape: OutageKind
    /// The HTTP status or error name for ``OutageKind/errors``.
    public var error: String?
    /// The delay for ``OutageKind/slow``.
    public var latency: Nanoseconds = 0
    /// Applies only to ``OutageKind/silent`` and ``OutageKind/cut``.
    public var inFlight = InFlightWritePolicy.drop
    /// Whether a silent endpoint also leaves new connections unanswered.
    public var connectTimesOut = false

    private static let errorDefault = "ServiceUnavailableException"
    private static let latencyDefault: Nanoseconds = .seconds(1)

    /// Validates the options of a fault; without a default, they must name a shape.
    public init(
        _ options: FaultSpec.EndpointOutage,
        of kind: FaultSpec.Kind,
        among known: [OutageKind],
        default: OutageKind? = nil
    ) throws(FaultError) {
        func invalidOptionError(_ option: String, _ shape: OutageKind) -> FaultError {
            let command = "atoll fault \(kind.rawValue) \(options.region)"
            return FaultError(
                "\(option) requires --shape \(shape.rawValue)",
                hint: "Use: \(command) --shape \(shape.rawValue) \(option)"
            )
        }
        let words = known.map(\.rawValue).joined(separator: ", ")
        guard let word = options.shape ?? `default`?.rawValue else {
            throw FaultError(
                "the fault requires a shape",
                hint: "Specify --shape, one of \(words)."
            )
        }
        guard let shape = OutageKind(rawValue: word) else {
            let near = SpellingSuggestion.nearest(to: word, among: known.map(\.rawValue))
            throw FaultError(
                "unknown shape \(word)",
                hint: (near.map { "Did you mean \($0)? " } ?? "") + "Valid shapes: \(words)."
            )
        }
        guard known.contains(shape) else {
            throw FaultError(
                "the endpoint fault does not support --shape \(word)",
                hint: "For the whole region: atoll fault region-down REGION --shape \(word)"
            )
        }
        self.shape = shape
        let error = options.error?.string ?? options.error?.numberText
        guard error == nil || shape == .errors else {
            throw invalidOptionError("--error \(error ?? "")", .errors)
        }
        let latency = options.latencyUs
        guard latency <= TopologyLimits.latencyMax / 1_000 else {
            throw FaultError("the delay must be at most one minute")
        }
        guard latency == 0 || shape == .slow else {
            let text = UnitValueParser.format(nanoseconds: latency * 1_000)
            throw invalidOptionError("--latency \(text)", .slow)
        }
        if shape == .errors { self.error = error ?? Self.errorDefault }
        if shape == .slow { self.latency = latency == 0 ? Self.latencyDefault : latency * 1_000 }
        func silenceRequiredError(_ option: String) -> FaultError {
            var error = invalidOptionError(option, .silent)
            if known.contains(.cut) { error.message += " or cut" }
            return error
        }
        self.connectTimesOut = options.connectTimeout
        if self.connectTimesOut, !shape.isSilent { throw silenceRequiredError("--connect-timeout") }
        guard let text = options.inFlight else { return }
        guard let inFlight = InFlightWritePolicy(rawValue: text) else {
            throw FaultError("invalid value \(text) for --in-flight", hint: "Use drop or deliver.")
        }
        guard shape.isSilent else { throw silenceRequiredError("--in-flight \(text)") }
        self.inFlight = inFlight
    }

    /// The effect on the region's endpoint.
    public var endpoint: EndpointFaultEffect {
        switch self.shape {
        case .dead, .reject: EndpointFaultEffect(rejects: true)
        case .cut, .silent:
            EndpointFaultEffect(
                isSilent: true,
                inFlight: self.inFlight,
                connectTimesOut: self.connectTimesOut
            )
        case .errors: EndpointFaultEffect(error: self.error)
        case .slow: EndpointFaultEffect(latency: self.latency)
        }
    }

    /// The description in a fault's title: `errors AccessDeniedException`, `slow +1s`.
    public var text: String {
        switch self.shape {
        case .dead, .cut, .reject, .silent:
            self.shape.rawValue + (self.inFlight == .deliver ? ", writes held" : "")
                + (self.connectTimesOut ? ", connections time out" : "")
        case .errors: "errors \(self.error ?? "")"
        case .slow: "slow +" + UnitValueParser.format(nanoseconds: self.latency)
        }
    }
}

extension EndpointFaultEffect {
    /// How some or all requests fail or are delayed; nil if the endpoint is healthy.
    public var failure: RegionFailure? {
        if self.rejects { return RegionFailure(.reject) }
        if self.isSilent { return RegionFailure(.silent) }
        if let error = self.error { return RegionFailure(.errors, error: error) }
        let failing = self.partial.compactMap { rule -> RegionFailure? in
            guard let shape = OutageKind(rawValue: rule.effect), shape != .slow else { return nil }
            return RegionFailure(shape, isPartial: !rule.selector.selectsAll, error: rule.error)
        }
        return failing.first(where: \.isTotal) ?? failing.first
            ?? (self.latency > 0 ? RegionFailure(.slow) : nil)
    }
}

extension FaultPlan {
    /// Returns how the faults make the region with that rank fail its clients, if they do.
    public func failure(of region: Int, in topology: Topology) -> RegionFailure? {
        let failure = self.endpointEffect(of: region).failure
        // At the endpoint, `dead` looks like `refuse`, and `cut` like `silent`.
        let shapes = self.outageShapes(of: topology.regions[region].name, in: topology)
        return switch failure?.shape {
        case .reject where shapes.contains(.dead): RegionFailure(.dead)
        case .silent where shapes.contains(.cut) && !shapes.contains(.silent): RegionFailure(.cut)
        default: failure
        }
    }
}
