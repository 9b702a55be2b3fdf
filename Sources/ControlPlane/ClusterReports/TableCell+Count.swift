public import CommandKit

extension TableCell {
    /// A number, or a dash if it is unknown.
    public static func count(_ value: (some BinaryInteger)?) -> TableCell {
        .number(value.map { "\($0)" } ?? "–")
    }
}
