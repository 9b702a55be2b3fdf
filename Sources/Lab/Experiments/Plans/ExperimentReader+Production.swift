import Overload
import Primitives
import ServiceRouting
import Topology
import YAML

/// Reads `production`, the retries of generated load, and surges.
extension ExperimentReader {
    /// A higher surge is another rate of production rather than a peak of this one.
    private static let surgeFactorMax = 100.0

    mutating func readProduction(_ node: YAMLNode?) -> ProductionSettings {
        let rate = self.parseScalar(
            node,
            of: "production",
            allowed: CapacitySettings.rateForms,
            CapacitySettings.parseRate
        )
        return ProductionSettings(rate: rate, path: self.path, line: node?.line)
    }

    mutating func readLoadRetries(_ node: YAMLNode?) -> CustomerPolicy.Retries? {
        let allowed = "sdk, or a number up to \(CustomerBackoff.retriesMax)"
        return self.parseScalar(
            node,
            of: "retries",
            allowed: allowed,
            CustomerPolicy.Retries.init(rawValue:)
        )
    }

    /// Reads `surge x3 for 10s`.
    mutating func parseSurgeStep(_ text: String, at: Nanoseconds, line: Int)
        -> ExperimentPlan.Step?
    {
        let words = UnitValueParser.splitWords(of: text, joiningAfter: ["for"])
        guard words.count == 4, words[0] == "surge", words[2] == "for",
            ["x", "×"].contains(words[1].first), let factor = Double(words[1].dropFirst()),
            factor > 1, factor <= Self.surgeFactorMax,
            let duration = try? UnitValueParser.parseDuration(words[3]),
            (1...ExperimentLimits.timeMax).contains(duration)
        else {
            self.reportError(
                line: line,
                "do: write surge x3 for 10s, with a factor above 1 and at most "
                    + "\(Int(Self.surgeFactorMax))"
            )
            return nil
        }
        return .init(at: at, text: text, action: .surge(factor: factor), duration: duration)
    }
}
