public import Primitives
import UserText

/// A random sequence of faults, which depends only on its seed, its length and the cluster's nodes.
///
/// The faults do not overlap, each ends by itself, and none erases a disk.
public struct NemesisSchedule: Equatable, Sendable {
    public struct Step: Equatable, Sendable {
        public var atMs: UInt64
        /// The arguments of `atoll fault`, including `--for`.
        public var line: String
    }

    public let seed: UInt64
    public let lengthMs: UInt64
    public private(set) var steps: [Step] = []
    private let regions: [String]

    /// The limits of an experiment file.
    public static let lengths: ClosedRange<Nanoseconds> = .seconds(1)...Nanoseconds.seconds(86_400)
    private static let stepsMax: UInt64 = 1_000

    public init(seed: UInt64, length: Nanoseconds, nodes: [(name: String, region: String)]) {
        precondition(Self.lengths.contains(length) && !nodes.isEmpty)
        var seen: Set<String> = []
        (self.seed, self.lengthMs) = (seed, length / 1_000_000)
        self.regions = nodes.map(\.region).filter { seen.insert($0).inserted }
        // Each fault has a slot of 1 to 10 s, or a longer one if there would be too many.
        let wanted = min(max(self.lengthMs / 6, 1_000), 10_000)
        let count = min(self.lengthMs / wanted, Self.stepsMax)
        let slot = self.lengthMs / count
        var random = SplitMix64(seed: seed)
        for number in 0..<count {
            let start = number * slot + slot / 10 + random.next(below: slot / 10)
            let duration = 3 * slot / 10 + random.next(below: 3 * slot / 10)
            let fault = self.pickRandomFault(among: nodes.map(\.name), using: &random)
            self.steps.append(Step(atMs: start, line: "\(fault) --for \(duration)ms"))
        }
    }

    private func pickRandomFault(among nodes: [String], using random: inout SplitMix64) -> String {
        func pickRandom(_ words: [String]) -> String {
            words[Int(random.next(below: UInt64(words.count)))]
        }
        let (node, region) = (pickRandom(nodes), pickRandom(self.regions))
        let latency = pickRandom(["50ms", "100ms", "200ms"])
        let effect = pickRandom(["lost-response", "throttle", "error", "stale-read"])
        var faults = [
            "kill \(node)", "freeze \(node)",
            "disk \(node) "
                + pickRandom(["--latency \(latency)", "--shape failing", "--shape full"]),
            "clock \(node) --offset \(pickRandom(["+", "-"]))\(latency)",
            "endpoint \(region) --shape \(pickRandom(["refuse", "silent", "errors", "slow"]))",
        ]
        let seed = random.next(below: 1_000_000)
        faults.append("request --effect \(effect) --region \(region) --share 20% --seed \(seed)")
        if nodes.count > 1 { faults.append("partition \(node) rest") }
        guard self.regions.count > 1 else { return pickRandom(faults) }
        let other = pickRandom(self.regions.filter { $0 != region })
        faults += [
            "partition \(region) \(pickRandom([other, "rest"]))", "pause-replication \(region)",
            "slow \(region) \(other) --latency \(latency)",
            "region-down \(region) --shape \(pickRandom(["dead", "cut", "silent"]))",
        ]
        return pickRandom(faults)
    }

    /// The schedule as a file for `atoll run`, with a light load in every region.
    public func renderExperimentFile(topology: String) -> String {
        let quoted = TextEscaper.quoteForYAML(topology)
        let lines =
            ["title: Random faults, seed \(self.seed)", "topology: \(quoted)", "load:"]
            + self.regions.map { "  \($0): 20/s" } + ["steps:"]
            + self.steps.map { "  - {at: \($0.atMs)ms, fault: \($0.line)}" }
            + ["expect:", "  - lost = 0"]
        return lines.joined(separator: "\n") + "\n"
    }
}
