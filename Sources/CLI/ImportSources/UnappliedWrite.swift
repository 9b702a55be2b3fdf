public import CommandKit
import UserText

/// A statement or condition that an import does not apply, although the rows may depend on it.
public struct UnappliedWrite: Equatable, Sendable {
    /// The keywords or the parameter that identify it, such as `DELETE`.
    public var kind: String
    public var line: Int

    /// Returns the error that refuses the file; `advice` is the alternative to `--rows-only`.
    public func makeError(in input: ImportInput, effect: String, advice: String) -> ClusterError {
        ClusterError(
            InputError(
                input.name,
                at: TextPosition(line: self.line),
                "\(self.kind) \(effect); nothing was imported",
                hint: "\(advice). To import the rows as they are written: --rows-only"
            )
        )
    }
}
