/// Computes lag, RPO and losses from the stored items.
///
/// It never sees the history.
///
/// Counts are exact, and times have a tolerance of a millisecond.
struct DataOracle {
    let scenario: Scenario
    let database: VirtualDatabase

    /// Returns the writes that only one region had, for each region that a fault hit.
    ///
    /// A follower's death fails no region. A run without other faults measures both at that time.
    private var stranded: [(time: Seconds, writes: [StoredWrite])] {
        let faults = self.scenario.faults.filter { if case .copy = $0.kind { false } else { true } }
        let unharmed = faults.allSatisfy { $0.kind == .killedFollower } ? [0, 1] : []
        return faults.flatMap { fault -> [(Seconds, [StoredWrite])] in
            (fault.kind == .killedFollower ? unharmed : fault.regions).map { region in
                let own = self.database.writes.filter { $0.region == region }
                // The services of a cut region go on writing.
                let last =
                    fault.kind == .regionDown(shape: "cut")
                    ? own.last { fault.isActive(at: $0.time) } : nil
                let time = last?.time ?? fault.from
                return (time, own.filter { $0.time <= time && $0.arrival > time })
            }
        }
    }

    var rpo: Bounds {
        let age = self.stranded.map { $0.time - ($0.writes.first?.time ?? $0.time) }.max() ?? 0
        return Bounds(age - 0.001, age + 0.001)
    }

    var rpoWrites: Bounds {
        let count = Double(self.stranded.map(\.writes.count).max() ?? 0)
        return Bounds(count, count)
    }

    var exposureWrites: Bounds {
        var most = 0
        for region in [0, 1] {
            let writes = self.database.writes.filter { $0.region == region }
            let arrivals = writes.map(\.arrival).sorted()
            for (index, write) in writes.enumerated() {
                most = max(most, index + 1 - arrivals.count(below: write.time))
            }
        }
        return Bounds(Double(most), Double(most))
    }

    var longestLag: Bounds {
        let lag =
            self.database.writes.filter { self.scenario.isGlobal[$0.item.table] }
            .map { $0.arrival - $0.time }.max() ?? 0
        return Bounds(lag - 0.001, lag + 0.001)
    }

    /// Missing increments and items are lost.
    ///
    /// A put is lost at most if it may have conflicted.
    var lost: Bounds {
        let survivor = self.database.items[
            self.scenario.faults.contains { $0.until == nil } ? 1 : 0
        ]
        var (low, high) = (0, 0)
        for (item, writes) in Dictionary(grouping: self.database.writes, by: \.item) {
            let missing = writes.count - (survivor[item]?.counter ?? 0)
            low += writes[0].isIncrement ? missing : min(1, missing)
            high += missing
        }
        return Bounds(Double(low), Double(high))
    }
}
