import CommandKit
public import ControlAPI
public import Dashboard
import RunReports

extension SupervisorAPI.LoadGeneratorStatus {
    /// How long the live views show a final result, in seconds.
    private static let shownSeconds = 300.0

    /// Returns the latest outage, unless it became final long before `now`, in nanoseconds since
    /// 1970.
    public func recentOutage(now: UInt64) -> OutageResult? {
        guard let latest = self.outages?.last else { return nil }
        let age = Double(now) / 1e9 - latest.startedAt - latest.measuredUntil
        return latest.state != .final || age < Self.shownSeconds ? latest : nil
    }
}

// Puts the result of an outage into words. Every view shows these words.
extension OutageSummary {
    /// The most entries of each list, because every sample of the timeline holds a summary.
    private static let listedMax = 6

    public init(_ result: OutageResult) {
        self.init(number: result.number, state: result.state)
        let measured = Self.formatSeconds(result.measuredUntil)
        let end = result.causes.compactMap(\.until).max()
        self.progress =
            switch result.state {
            case .active: "ongoing, as of \(measured)"
            case .recovering: "recovering, as of \(measured)"
            case .final:
                if let end, result.causes.allSatisfy({ $0.until != nil }) {
                    "final, ended after \(Self.formatSeconds(end))"
                } else {
                    "final, as of \(measured)"
                }
            }
        self.cause = NameListFormatter.format(result.causes.map(\.title), max: 3)
        self.figures = result.figures.map(Self.describe(figure:))
        // Atoll knows the moves of its own clients only.
        let hasLoad = result.generatedRequests != 0
        self.moves =
            hasLoad ? Self.describe(moves: result.moves, isFinal: result.state == .final) : []
        self.elections = Self.describe(elections: result.elections)
        let own = result.requests.flatMap { $0 > 0 ? DisplayFormat.pluralize($0, "request") : nil }
        let basis = own.map { ["Measured \($0) of your own clients."] } ?? []
        self.notes = Array((basis + result.notes).prefix(Self.listedMax))
    }

    private static func describe(figure: OutageResult.Figure) -> Figure {
        let (label, meaning) =
            switch (figure.name, figure.unit) {
            case ("detection", _): ("Noticed", "from the latest fault until requests failed")
            case ("rto", _): ("RTO", "longest time without service")
            case ("rpo", .seconds): ("RPO", "age of the oldest unreplicated write at the fault")
            case ("rpo", .count):
                ("Unreplicated", "acknowledged writes not replicated at the fault")
            case ("exposure", _): ("Backlog", "most unreplicated writes at any later time")
            case ("lost", _): ("Lost", "acknowledged writes lost after the heal")
            case ("converged", _): ("Converged", "from the heal until all regions caught up")
            default: (figure.name, figure.definition)
            }
        let isLoss = figure.name == "lost" && figure.bounds?.min ?? 0 > 0
        let tone: Tone =
            figure.value == nil ? .unknown : isLoss || figure.bounds?.never == true ? .bad : .plain
        return Figure(label: label, text: figure.text, note: figure.why ?? meaning, tone: tone)
    }

    private static func describe(moves: [OutageResult.Move], isFinal: Bool) -> [String] {
        guard !moves.isEmpty else {
            return [isFinal ? "No clients moved." : "No clients have moved."]
        }
        let latest = moves.suffix(self.listedMax).map { move in
            // With a global endpoint, clients may have started outside their home region.
            let origin = moves.first { $0.clients == move.clients }?.from
            let action = (move.to == origin ? "returned to " : "moved to ") + move.to
            let noticed = move.noticedAt.map { " (noticed at \(self.formatSeconds($0)))" } ?? ""
            return
                "Clients of \(move.clients) \(action) at \(self.formatSeconds(move.at))\(noticed)."
        }
        let omitted = moves.count - latest.count
        guard omitted > 0 else { return latest }
        return ["\(DisplayFormat.pluralize(omitted, "earlier move")) not shown."] + latest
    }

    /// Lists the partitions that were unavailable for longest.
    private static func describe(elections: [OutageResult.Election]) -> [String] {
        guard !elections.isEmpty else { return [] }
        let waiting = elections.count { $0.to == nil }
        let times = elections.compactMap(\.unavailable)
        var total = "\(DisplayFormat.pluralize(elections.count, "partition")) lost "
        total += elections.count == 1 ? "its leader" : "their leaders"
        if waiting > 0 {
            total += "; \(waiting) without a new one"
        } else if times.count == elections.count, let longest = times.max() {
            total += "; keys unavailable for up to \(self.formatSeconds(longest))"
        }
        let worst = elections.sorted { $0.unavailable ?? .infinity > $1.unavailable ?? .infinity }
        let listed = worst.prefix(self.listedMax).map { election in
            let name = "\(election.table) partition \(election.partition)"
            guard let leader = election.to else { return "\(name): \(election.from) → no leader" }
            let time = election.unavailable.map(self.formatSeconds) ?? "an unknown time"
            return "\(name): \(election.from) → \(leader), unavailable \(time)"
        }
        let omitted = elections.count - listed.count
        return [total + "."] + listed
            + (omitted > 0 ? ["\(omitted) more: atoll load status --json"] : [])
    }

    private static func formatSeconds(_ seconds: Double) -> String {
        MetricUnit.seconds.format(min(max(0, seconds), MetricBounds.valueMax))
    }
}
