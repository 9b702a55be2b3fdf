import JSON
import RequestFaults
import UserText

/// Collects what each write of the program has survived.
struct Readiness: Codable, Sendable {
    enum Hazard: String, JSONEnum {
        case retry, race, crash, failover, twoRegions

        var title: String { self == .twoRegions ? "two regions" : self.rawValue }

        init?(_ effect: Effect) {
            switch effect.kind {
            case .unconfirmedWrite: self = .retry
            case .secondCaller: self = effect == .crash ? .crash : .race
            case .otherRegion:
                self = [.activeActive, .crossRegionRace].contains(effect) ? .twoRegions : .failover
            case .rejection, .staleData, .remainder, .ordering: return nil
            }
        }
    }

    /// A later case replaces an earlier one.
    enum Result: String, JSONEnum {
        /// No read precedes the write, for a race; it is its call's only write, for a crash.
        case notApplicable = "n/a"
        case notTried = "not tried"
        case survived = "ok"
        case note
        case failed = "FAILS"
    }

    struct Row: Codable, Sendable {
        var site: String
        var table: String
        /// By the name of the hazard.
        var results: [String: Result] = [:]
    }

    private var rows: [String: Row] = [:]

    /// Enters the writes of a passing run.
    mutating func add(_ planner: RacePlanner) {
        for span in planner.spans {
            let requests = planner.run.exchanges[span]
            // Another thread, or another call of the same statement, may have made the read.
            let operation = planner.run.exchanges[..<span.lowerBound].suffix(4).filter {
                $0.isInOperation(of: requests[span.lowerBound])
            }
            let followsRead =
                operation.contains { $0.changes.isEmpty && $0.hasKnownCall } || !requests.isBlind
            let writes = span.filter { !requests[$0].changes.isEmpty }
            for index in writes {
                let site = requests[index].place
                self.rows[site] =
                    self.rows[site] ?? Row(site: site, table: requests[index].changes[0].part.table)
                for hazard in Hazard.allCases {
                    let isImmune =
                        hazard == .race && !followsRead || hazard == .crash && writes.count == 1
                    self.raise(site, hazard, to: isImmune ? .notApplicable : .notTried)
                }
            }
        }
    }

    /// Enters a trial whose fault took place; `usual` is the test's run without faults.
    mutating func add(_ injection: Injection, _ finding: Finding?, usual: Run) {
        guard let hazard = Hazard(injection.effect), finding?.class != .flaky,
            let start = usual.index(of: injection.rival?.call ?? injection.target)
        else { return }
        let requests = usual.exchanges[
            hazard == .retry ? start..<start + 1 : usual.span(from: start)
        ]
        let sites = requests.filter(\.request.isWrite).map(\.place)
        guard let finding, ![.replicationLag, .slowRecovery].contains(finding.class) else {
            // Without any condition, a call survives its own copy only by writing the same data.
            let isGuarded = requests.contains { $0.changes.contains { $0.part.condition != nil } }
            let isWeak = injection.rival?.isSameCall == true && hazard != .crash && !isGuarded
            for site in sites where !isWeak { self.raise(site, hazard, to: .survived) }
            return
        }
        let result: Result =
            finding.class.isDamage || finding.class == .lossIfGlobal ? .failed : .note
        // A crash breaks a call's writes together.
        let blamed = finding.site.flatMap { self.rows[$0] == nil || hazard == .crash ? nil : [$0] }
        for site in blamed ?? sites { self.raise(site, hazard, to: result) }
    }

    /// The rows for the report, in which a write with `open` goals has not yet survived.
    func table(open: some Sequence<Goal>) -> [Row] {
        var rows = self.rows
        for goal in open {
            guard let name = Hazard(goal.effect)?.rawValue,
                rows[goal.site]?.results[name] == .survived
            else { continue }
            rows[goal.site]?.results[name] = .notTried
        }
        func rank(_ row: Row) -> (Substring, Int, String) {
            let line = row.site.drop { $0 != ":" }.dropFirst().prefix(while: \.isNumber)
            return (row.site.prefix { $0 != ":" }, Int(line) ?? 0, row.site)
        }
        return rows.values.sorted { rank($0) < rank($1) }
    }

    private mutating func raise(_ site: String, _ hazard: Hazard, to result: Result) {
        let known = self.rows[site]?.results[hazard.rawValue]
        self.rows[site]?.results[hazard.rawValue] = Result.allCases.last {
            $0 == known || $0 == result
        }
    }
}

extension [Readiness.Row] {
    /// The heading and the rows as text.
    var cells: [[String]] {
        let hazards = Readiness.Hazard.allCases
        return [["write", "table"] + hazards.map(\.title)]
            + self.map { row in
                let site = row.site.count > 48 ? "…" + row.site.suffix(47) : row.site
                return [Escape.terminal(site, max: 100), Escape.terminal(row.table, max: 20)]
                    + hazards.map { (row.results[$0.rawValue] ?? .notTried).rawValue }
            }
    }
}
