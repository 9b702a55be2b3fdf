public import Primitives
public import Topology

/// Parses quantities in options, with errors that name the accepted formats.
public enum OptionValueParser {
    public static func parseDuration(option: String, text: String) throws(ClusterError) -> UInt64 {
        try self.parseQuantity(
            option: option,
            text: text,
            form: .duration,
            using: UnitValueParser.parseDuration
        )
    }

    /// Reads a quantity of any form.
    public static func parseQuantity<Value>(
        option: String,
        text: String,
        form: UnitValueParser.Kind,
        using parse: (String) throws(QuantityError) -> Value
    ) throws(ClusterError) -> Value {
        do throws(QuantityError) {
            return try parse(text)
        } catch {
            throw ClusterError(
                "\(option) \(text) is invalid",
                hint: "Expected \(form.allowed)."
            )
        }
    }
}

extension ParsedCommand {
    /// Reads `--time`.
    public func parseTimeScale() throws(UsageError) -> TimeScale? {
        guard let text = self.optionValue("--time") else { return nil }
        guard let scale = TimeScale(text) else {
            throw UsageError(
                "--time \(text) is not \(TimeScale.allowed)",
                hint: "For example: --time x1000"
            )
        }
        return scale
    }
}
