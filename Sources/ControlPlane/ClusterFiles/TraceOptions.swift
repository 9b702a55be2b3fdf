public import CommandKit
import Topology
public import Tracing

extension ParsedCommand {
    /// Parses `--traces` and `--trace-share`; nil without them.
    public func parseTraceSettings() throws(UsageError) -> TraceSettings? {
        let example = "For example: --traces http://localhost:4318 --trace-share 10%"
        guard let address = self.optionValue("--traces") else {
            guard self.hasOption("--trace-share") else { return nil }
            throw UsageError("--trace-share requires --traces", hint: example)
        }
        guard var settings = TraceSettings(address: address) else {
            throw UsageError(
                "--traces \(address) must be an HTTP address on this machine, with a port",
                hint: example + "; a local collector can forward spans to a remote one."
            )
        }
        guard let share = self.optionValue("--trace-share") else { return settings }
        guard let millionths = try? UnitValueParser.parsePartsPerMillion(share) else {
            throw UsageError("--trace-share \(share) must be between 0% and 100%", hint: example)
        }
        settings.millionths = millionths
        return settings
    }
}

extension TraceSettings {
    public var shareText: String { UnitValueParser.format(partsPerMillion: self.millionths) }

    /// The arguments for the gateway, which makes the sampling decision.
    public var gatewayArguments: [String] {
        self.nodeArguments + ["--trace-share", self.shareText]
    }
    public var nodeArguments: [String] { ["--traces", self.address] }
}
