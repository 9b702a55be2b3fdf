import Primitives

/// Finds the load that each server would have to carry if no call failed.
extension LoadAnalysis {
    /// The highest rates per second in production, without retries.
    public struct Demand: Sendable {
        public var overall = 0.0
        public var outsideSurges = 0.0
        public var beforeDisturbances = 0.0

        fileprivate func multiplied(by factor: Double) -> Demand {
            Demand(
                overall: self.overall * factor,
                outsideSurges: self.outsideSurges * factor,
                beforeDisturbances: self.beforeDisturbances * factor
            )
        }
    }

    /// Two, three, four and six locations each have a whole share of so many arrivals.
    private static let arrivalsPerWindow = 24

    /// The first call of each piece of work.
    var arrivals: [LoadLog.Call] {
        var isSeen = [Bool](repeating: false, count: self.log.works.count)
        return self.log.calls.filter {
            $0.start < self.until && !exchange(&isSeen[$0.work], with: true)
        }
    }

    /// Returns the work that arrived in one region, or in all.
    ///
    /// The rate is the region's share of the arrivals times their scheduled rate, so that a machine
    /// that stalls and catches up does not change it.
    public func demand(in region: String?) -> Demand {
        let arrivals = self.arrivals
        let rate = self.log.schedule?.usualRate ?? 0
        // The regions of generated load have whole rates, so a second has whole shares of them too.
        let size = min(arrivals.count, max(Self.arrivalsPerWindow, 2 * rate))
        guard size > 1 else { return Demand() }
        let isLocal = arrivals.map { region == nil || self.log.servers[$0.server].region == region }
        var (demand, local) = (Demand(), isLocal.prefix(size - 1).count { $0 })
        for last in size - 1..<arrivals.count {
            let first = last - size + 1
            if isLocal[last] { local += 1 }
            defer { if isLocal[first] { local -= 1 } }
            let (from, until) = (arrivals[first].start, arrivals[last].start)
            let factor = self.log.schedule.map { min($0.factor(at: from), $0.factor(at: until)) }
            let measured = Double(size - 1) * 1e9 / Double(max(until - from, .seconds(1)))
            let share = Double(local) / Double(size) * self.log.weight
            let value = share * (factor.map { $0 * Double(rate) } ?? measured)
            demand.overall = max(demand.overall, value)
            demand.outsideSurges = max(demand.outsideSurges, value / (factor ?? 1))
            if until < self.firstDisturbance {
                demand.beforeDisturbances = max(demand.beforeDisturbances, value)
            }
        }
        return demand
    }

    /// Returns the calls that the work in a server's region needs from it.
    ///
    /// The calls themselves would show less, because a journey ends at its first failed step.
    public func demand(on server: LoadLog.Server) -> Demand {
        self.demand(in: server.region)
            .multiplied(by: self.callsPerWork { $0.service == server.service })
    }
}
