import ControlAPI

/// The last known counts of each trigger in each partition.
///
/// A partition stores its own counts, and is deleted some time after it splits or merges. These
/// totals stand in for the partitions that no longer report.
struct TriggerTotals: Codable, Equatable {
    struct Counts: Codable, Equatable {
        var taken: UInt64 = 0
        var abandoned: UInt64 = 0
        var skipped: UInt64 = 0
        var failedCalls: UInt64 = 0
        var hasMissed = false

        mutating func add(_ other: Counts) {
            self.taken &+= other.taken
            self.abandoned &+= other.abandoned
            self.skipped &+= other.skipped
            self.failedCalls &+= other.failedCalls
            self.hasMissed = self.hasMissed || other.hasMissed
        }
    }

    private struct Partition: Codable, Equatable {
        let id: UInt64
        let counts: Counts
    }

    private struct Trigger: Codable, Equatable {
        let id: String
        let region: String
        /// A version of the region's catalog that has the trigger.
        let catalogVersion: UInt64
        /// Sorted by ID.
        var partitions: [Partition] = []
        /// The sum over the deleted partitions that are no longer listed.
        var unlisted = Counts()
    }

    /// The most deleted partitions to list for a trigger; older ones are summed.
    private static let deletedMax = 256

    private var triggers: [Trigger] = []

    /// Records the counts of a poll, and drops those of deleted triggers.
    mutating func update(from summary: ClusterReplicationSummary) {
        var known = Dictionary(self.triggers.map { ($0.id, $0) }) { first, _ in first }
        self.triggers = summary.triggers.sorted.map { current in
            let id = current.definition.id
            let version = summary.regionState(of: current.region)?.catalogVersion ?? 0
            var trigger =
                known.removeValue(forKey: id)
                ?? Trigger(id: id, region: current.region, catalogVersion: version)
            Self.record(current, in: &trigger)
            return trigger
        }
        // A region that is down or still starting does not list its triggers.
        self.triggers += known.values.sorted { $0.id < $1.id }.filter { trigger in
            guard let region = summary.regionState(of: trigger.region) else { return false }
            return region.catalogVersion ?? 0 < trigger.catalogVersion
        }
    }

    private static func record(_ current: ClusterTriggerSummary.Trigger, in trigger: inout Trigger)
    {
        var absent = trigger.partitions.filter { current.readers[$0.id] == nil }
        while current.definition.enabled, current.isComplete, absent.count > Self.deletedMax {
            trigger.unlisted.add(absent.removeFirst().counts)
        }
        let failedCalls = Dictionary(
            trigger.partitions.map { ($0.id, $0.counts.failedCalls) },
            uniquingKeysWith: max
        )
        let present = current.readers.map { id, reader in
            let counts = Counts(
                taken: reader.taken,
                abandoned: reader.abandoned,
                skipped: reader.skipped,
                // A checkpoint does not store this count.
                failedCalls: max(reader.failedCalls, failedCalls[id] ?? 0),
                hasMissed: reader.hasMissed
            )
            return Partition(id: id, counts: counts)
        }
        trigger.partitions = (absent + present).sorted { $0.id < $1.id }
    }

    /// Returns the counts that the trigger's current readers do not report.
    func counts(missingFrom current: ClusterTriggerSummary.Trigger) -> Counts {
        let trigger = self.triggers.first { $0.id == current.definition.id }
        var sum = trigger?.unlisted ?? Counts()
        for partition in trigger?.partitions ?? [] {
            if let reader = current.readers[partition.id] {
                sum.failedCalls &+=
                    max(partition.counts.failedCalls, reader.failedCalls) - reader.failedCalls
            } else {
                sum.add(partition.counts)
            }
        }
        return sum
    }
}
