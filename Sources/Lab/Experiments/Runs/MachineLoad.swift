package import Primitives

/// The recent mean of the number of threads that each processor runs or keeps waiting.
package struct MachineLoad {
    private var samples: [(at: Nanoseconds, length: Double)] = []
    private var hasFullWindow = false

    private static let window: Nanoseconds = .seconds(10)
    /// With so many threads per processor, a program runs too slowly for its timeouts.
    private static let saturation = 6.0

    package init() {}

    package mutating func add(runQueueLength length: Double, at now: Nanoseconds) {
        self.samples.append((now, length))
        let old = self.samples.prefix { $0.at + Self.window < now }.count
        self.hasFullWindow = self.hasFullWindow || old > 0
        self.samples.removeFirst(old)
    }

    /// False until the samples cover a whole window, so that a short peak does not count.
    package var isSaturated: Bool {
        let total = self.samples.reduce(0) { $0 + $1.length }
        return self.hasFullWindow && total >= Self.saturation * Double(self.samples.count)
    }
}
