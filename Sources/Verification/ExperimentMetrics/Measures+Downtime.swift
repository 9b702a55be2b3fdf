public import History

/// Downtime and degraded time, for one region or for all requests together.
extension Measures {
    /// Returns the periods in which a region was down.
    public func windows(in region: RegionRank) -> [Span] { self.windows(.unavailable, in: region) }

    /// Returns the periods of `.unavailable` or `.degraded`; for all regions if `region` is nil.
    func windows(_ figure: Figure, in region: RegionRank?) -> [Span] {
        let attempts = region.map { Array(self.attempts(in: $0)) } ?? self.attempts
        let impaired = self.service.impaired(attempts)
        // A program that fails over is not impaired, although the region that it left is down.
        let regions = region.map { [$0] } ?? self.names.regions.indices.map { RegionRank($0) }
        let down = regions.map { self.service.down(Array(self.attempts(in: $0))) }
        return self.service.windows(
            impaired.indices.map { bin in
                impaired[bin] && down.contains { $0[bin] } == (figure == .unavailable)
            }
        )
    }

    /// The periods in which all requests together were down or degraded.
    var impairments: [Span] { self.service.windows(self.service.impaired(self.attempts)) }

    /// Returns the total of `.unavailable` or `.degraded`; a lower bound if failures continue.
    func totalTime(_ subject: Subject) -> Reading {
        guard !subject.isOverall else { return self.totalTimeOverall(subject.figure) }
        var worst: HistoryTime?
        var isOver = true
        for region in self.regions(subject)
        where self.attempts.contains(where: {
            $0.region == region && self.isInTrouble($0, andAfter: 0)
        }) {
            let windows = self.windows(subject.figure, in: region)
            let length = windows.reduce(0) { $0 + $1.length }
            if length >= worst ?? 0 {
                worst = length
                isOver = windows.last.map { self.isOver($0, in: region) } ?? true
            }
        }
        guard let worst else { return .unknown(self.unused(subject)) }
        return isOver
            ? .known(worst) : .atLeast(worst, "service had not recovered when the run ended")
    }

    private func totalTimeOverall(_ figure: Figure) -> Reading {
        let length = self.windows(figure, in: nil).reduce(0) { $0 + $1.length }
        let lastFailure = self.attempts.last { !$0.isGood }?.start
        let isOver = self.attempts.contains { $0.isGood && $0.start >= lastFailure ?? 0 }
        // A request that is still waiting has not been served, even if later requests were.
        guard isOver, !self.attempts.contains(where: { $0.end == .max }) else {
            return .atLeast(length, "some requests were still failing when the run ended")
        }
        return .known(length)
    }

    /// Returns whether a later request succeeded in the region, or anywhere after the last heal.
    ///
    /// Clients that exit or stop sending do not end an outage.
    private func isOver(_ window: Span, in region: RegionRank) -> Bool {
        self.attempts.contains {
            $0.isGood && $0.start >= window.until
                && ($0.region == region || $0.start >= self.healedAt ?? .max)
        }
    }
}
