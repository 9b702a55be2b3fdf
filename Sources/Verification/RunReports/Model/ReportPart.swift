public import DNSFailover
public import ExperimentMetrics
import JSON

/// A duration in seconds, or a time in seconds since the run's first request.
public typealias Seconds = Double

/// An object in a report.
///
/// Its properties are its JSON members.
public protocol ReportPart: Codable, Equatable, Sendable {
    init()
}

extension ReportPart {
    public init(configure: (inout Self) -> Void) {
        self.init()
        configure(&self)
    }
}

/// An enum that a report stores as its raw value.
public protocol ReportEnum: Codable, RawRepresentable<String>, Sendable {}

extension ReportEnum {
    public init(from decoder: any Decoder) throws {
        guard let value = Self(rawValue: try String(from: decoder)) else {
            throw JSONDecodingError("has an unknown value")
        }
        self = value
    }
}

extension Expectation.Comparison: ReportEnum {}
extension ExperimentPhase.Name: ReportEnum {}
extension LossGroup.Kind: ReportEnum {}
extension RouteEvent.Kind: ReportEnum {}
extension WriteLossReason.Kind: ReportEnum {}

public struct ReportPeriod: Codable, Equatable, Sendable {
    public var from, until: Seconds

    public init(from: Seconds, until: Seconds) {
        self.from = from
        self.until = until
    }

    var length: Seconds { max(0, self.until - self.from) }

    func intersection(_ other: ReportPeriod) -> ReportPeriod {
        ReportPeriod(from: max(self.from, other.from), until: min(self.until, other.until))
    }
}
