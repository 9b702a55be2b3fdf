public import Primitives
public import Topology

/// Parses quantities in options, with errors that name the accepted formats.
public enum OptionValue {
    public static func duration(_ option: String, _ text: String) throws(ClusterError) -> UInt64 {
        try self.read(option, text, .duration, Quantity.duration)
    }

    /// Reads a quantity of any form.
    public static func read<Value>(
        _ option: String,
        _ text: String,
        _ form: Quantity.Form,
        _ parse: (String) throws(QuantityError) -> Value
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
    public func timeScale() throws(UsageError) -> TimeScale? {
        guard let text = self.value("--time") else { return nil }
        guard let scale = TimeScale(text) else {
            throw UsageError(
                "--time \(text) is not \(TimeScale.allowed)",
                hint: "For example: --time x1000"
            )
        }
        return scale
    }
}
