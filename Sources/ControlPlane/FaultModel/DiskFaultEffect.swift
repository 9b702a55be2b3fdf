import CommandKit
import ControlAPI
public import Primitives
import Topology
import UserText

/// The effect of one fault, or of all faults combined, on a node's disk.
public struct DiskFaultEffect: Equatable, Sendable {
    /// The delay of each commit.
    public var latency: Nanoseconds = 0
    public var isFailing = false
    public var isFull = false

    public static let none = DiskFaultEffect()
    /// The longest delay, also of overlapping faults.
    static let latencyMax: Nanoseconds = .seconds(10)
    private static let latencyDefault: Nanoseconds = .milliseconds(100)
    private static let shapes = ["slow", "failing", "full"]

    public var rejectsWrites: Bool { self.isFailing || self.isFull }

    /// The description in titles and measurements: `full`, `slow +100ms`.
    public var text: String {
        if self.rejectsWrites { return self.isFailing ? "failing" : "full" }
        return self.latency == 0
            ? "healthy" : "slow +" + UnitValueParser.format(nanoseconds: self.latency)
    }
}

extension DiskFaultEffect {
    init(_ options: FaultSpec.DiskFaultOptions) throws(FaultError) {
        let list = Self.shapes.joined(separator: ", ")
        guard let shape = options.shape ?? (options.latencyUs > 0 ? "slow" : nil) else {
            throw FaultError("the fault requires a shape", hint: "Specify --shape, one of \(list).")
        }
        guard Self.shapes.contains(shape) else {
            let near = SpellingSuggestion.nearest(to: shape, among: Self.shapes)
            throw FaultError(
                "unknown shape \(TextEscaper.escapeForTerminal(shape))",
                hint: (near.map { "Did you mean \($0)? " } ?? "") + "Valid shapes: \(list)."
            )
        }
        guard shape == "slow" || options.latencyUs == 0 else {
            throw FaultError("--latency requires --shape slow")
        }
        guard options.latencyUs <= Self.latencyMax / 1_000 else {
            throw FaultError("the delay of a disk must be at most 10s")
        }
        self.init(isFailing: shape == "failing", isFull: shape == "full")
        guard shape == "slow" else { return }
        self.latency = options.latencyUs == 0 ? Self.latencyDefault : options.latencyUs * 1_000
    }
}
