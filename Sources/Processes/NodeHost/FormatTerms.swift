public import Primitives

/// What a node tells others of its formats, and on which terms it takes their streams.
///
/// Entries and records travel as they are kept. So whoever takes a stream may come to hold all that
/// its sender holds, and its data directory has to say so first.
public struct FormatTerms {
    public private(set) var own: Formats
    /// Has the data directory name a later format; false when it cannot.
    private let raise: (UInt16) -> Bool

    public init(_ own: Formats = .own, raise: @escaping (UInt16) -> Bool = { _ in true }) {
        self.own = own
        self.raise = raise
    }

    /// Why a stream of a node with these formats is not taken; nil when it is.
    mutating func admit(_ other: Formats) -> String? {
        guard self.own.agreed(with: other) != nil else {
            let age = other.newest > self.own.newest ? "a newer" : "an older"
            return "it is \(age) Atoll that \(other.text); this one \(self.own.text)"
        }
        guard self.write(other.written) else {
            return "the data directory cannot be marked with its format \(other.written)"
        }
        return nil
    }

    /// The node may hold what is of a format from now on; false when its directory cannot say so.
    mutating func write(_ format: UInt16) -> Bool {
        guard format > self.own.written else { return true }
        guard self.raise(format) else { return false }
        self.own.written = format
        return true
    }
}
