import JSON
import RequestFaults

/// Lists the races and crashes that the calls of one passing run allow.
struct RacePlanner {
    /// The most calls in each direction that are considered as a call's rivals.
    private static let neighborsMax = 8
    /// The most requests of a call that are considered as targets.
    private static let targetsMax = 200
    private static let repeatsPerPath = 2

    let run: Run
    let test: String?
    let spans: [Range<Int>]

    init(_ run: Run, of test: String?, level: Int?) {
        (self.run, self.test, self.spans) = (run, test, run.writingSpans(at: level))
    }

    var candidates: [Candidate] {
        var seen: Set<Goal> = []
        return self.spans.indices.flatMap { position in
            let span = self.spans[position]
            let neighbors =
                self.spans[..<position].suffix(Self.neighborsMax).reversed()
                + self.spans[(position + 1)...].prefix(Self.neighborsMax)
            let targets = self.writesAfterReads(in: span)
            let all =
                self.racesWithItself(span, at: targets) + self.crashes(span)
                + neighbors.flatMap { self.races(of: span, at: targets, with: $0) }
            return all.filter { seen.insert($0.goal).inserted }
        }
    }

    /// The writes of a call that follow a read which they would have changed.
    func writesAfterReads(in span: Range<Int>) -> [Int] {
        let exchanges = self.run.exchanges
        return span.prefix(Self.targetsMax).filter { index in
            exchanges[span.lowerBound..<index].contains {
                $0.observesData && exchanges[index].changes.contains(where: $0.concerns)
            }
        }
    }

    func candidate(_ effect: Effect, at index: Int, _ rival: Rival, detail: String) -> Candidate {
        let target = self.run.exchanges[index]
        let injection = Injection(effect: effect, target: target.id, rival: rival)
        // One helper can write for many functions, which each have their own logic.
        let callers = (target.site?.frames.prefix(rival.isSameCall ? 3 : 2) ?? []).map(\.text)
        let expressions = target.request.parts.prefix(rival.isSameCall ? 1 : 0).flatMap {
            [$0.update, $0.condition]
        }
        let details =
            target.site == nil ? [target.id.shape] : callers + expressions.compactMap { $0 }
        return Candidate(
            trial: Trial(test: self.test, injections: [injection]),
            goal: Goal(
                site: target.place,
                effect: effect,
                detail: (details + [detail]).joined(separator: " ")
            ),
            path: (target.site?.callers ?? []).map(\.text).joined(separator: " "),
            repeatsMax: effect.isMultiRegion || !rival.isSameCall ? 0 : Self.repeatsPerPath
        )
    }

    private func racesWithItself(_ span: Range<Int>, at targets: [Int]) -> [Candidate] {
        let exchanges = self.run.exchanges
        let rival = Rival(call: exchanges[span.lowerBound].id)
        var result = targets.filter { exchanges[$0].altersData && self.canPause(span, at: $0) }.map
        {
            self.candidate(.race, at: $0, rival, detail: self.situation(of: $0, in: span))
        }
        let writes = span.filter { exchanges[$0].altersData }
        let dependsOnData = exchanges[span].flatMap(\.changes).contains {
            $0.part.condition != nil || $0.part.kind == .update
        }
        if let first = writes.first, dependsOnData || !targets.isEmpty {
            let detail = Set(writes.map { exchanges[$0].place }).sorted().joined(separator: " ")
            result.append(self.candidate(.crossRegionRace, at: first, rival, detail: detail))
        }
        return result
    }

    /// Tells apart the calls of a site that can end differently, such as the last before a limit.
    private func situation(of index: Int, in span: Range<Int>) -> String {
        let exchanges = self.run.exchanges
        let role = exchanges[span.lowerBound].role
        let next = exchanges[span.upperBound...].firstIndex { $0.role == role }
        let isLast = next.map { !exchanges[self.run.span(from: $0)].contains(where: \.altersData) }
        let action = exchanges[index].changes[0].before == .null ? "creates" : "changes"
        return action + (isLast == true ? ", before a rejection" : "")
    }

    /// Whether the rest of a recorded call stays valid after another caller has done its start.
    private func canPause(_ span: Range<Int>, at index: Int) -> Bool {
        let start = self.run.exchanges[span.lowerBound..<index].flatMap(\.changes)
        let rest = self.run.exchanges[index..<span.upperBound].reversed().drop {
            $0.changes.isEmpty
        }
        return !rest.dropFirst().contains { $0.observesData && start.contains(where: $0.concerns) }
    }

    private func races(of span: Range<Int>, at targets: [Int], with other: Range<Int>)
        -> [Candidate]
    {
        let exchanges = self.run.exchanges
        let isPostponed = self.run.canPostpone(other, to: span.lowerBound)
        guard exchanges[span.lowerBound].hasKnownCall, isPostponed || exchanges[other].isBlind,
            let first = span.first(where: { !exchanges[$0].changes.isEmpty })
        else { return [] }
        let rival = Rival(
            call: exchanges[span.lowerBound].id,
            otherCall: exchanges[other.lowerBound].id
        )
        func conflictingWrite(_ index: Int) -> Exchange? {
            exchanges[other].first { write in
                write.changes.contains {
                    ($0.before != .null || isPostponed) && $0.before != $0.after
                        && exchanges[index].concerns($0)
                }
            }
        }
        var result = targets.compactMap { index -> Candidate? in
            let written = exchanges[first..<index].flatMap(\.changes)
            guard let write = conflictingWrite(index),
                !exchanges[other].contains(where: { written.contains(where: $0.concerns) })
            else { return nil }
            return self.candidate(.race, at: index, rival, detail: write.rivalDetail)
        }
        // Regions replicate whole items, so even updates of different attributes conflict.
        if let write = conflictingWrite(first), write.kind != exchanges[first].kind,
            !result.isEmpty || exchanges[first].changes[0].part.kind == .update
        {
            result.append(
                self.candidate(.crossRegionRace, at: first, rival, detail: "with another call")
            )
        }
        return result
    }

    private func crashes(_ span: Range<Int>) -> [Candidate] {
        let exchanges = self.run.exchanges
        let writes = span.filter { exchanges[$0].altersData }
        return zip(writes, writes.dropFirst()).map { done, next in
            let rival = Rival(call: exchanges[span.lowerBound].id)
            return self.candidate(.crash, at: next, rival, detail: "after " + exchanges[done].place)
        }
    }
}

extension Exchange {
    /// Names this write in the goal of a race against it.
    var rivalDetail: String {
        let frames = (self.site?.frames.prefix(2) ?? []).map(\.text)
        return (["with", self.place] + frames).joined(separator: " ")
    }
}
