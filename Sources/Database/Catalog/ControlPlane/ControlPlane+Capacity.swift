import DynamoAPI
import Placement
import Primitives

/// Applies validated capacity changes and limits their frequency and size.
///
/// The limits apply only where capacity is enforced, to avoid surprising rejections elsewhere.
extension ControlPlane {
    /// Returns the capacity of a table or index in this region after pending changes complete.
    func desiredCapacity(_ holder: TableRecord.TableOrIndex, of table: TableRecord)
        -> EffectiveCapacity
    {
        table[holder].desiredCapacity(table.settings.billingMode, in: self.catalog.region)
    }

    /// Applies the requested capacity to `next`, whose billing mode is already updated.
    func changeCapacity(
        of next: inout TableRecord,
        from table: TableRecord,
        by request: UpdateTableRequest
    ) throws(ServiceError) {
        let mode = next.settings.billingMode
        for holder in table.capacityOwners {
            let index = table.indexRecord(for: holder)?.name
            let (asked, before) = (
                request.capacityChange(of: index), self.desiredCapacity(holder, of: table)
            )
            var provision = table[holder]
            provision.applyChange(asked, mode: mode, after: before)
            if let warm = asked.warm {
                let place = index.map { "index \($0)" } ?? "table"
                provision.warm = try before.warm.validatedIncrease(to: warm, of: place)
            }
            provision.preserveWarmThroughput(before.warm, mode: mode, in: self.catalog.region)
            try provision.state.dates.recordChange(
                from: before.provisioned,
                to: provision.desiredCapacity(mode, in: self.catalog.region).provisioned,
                at: self.wall,
                isLimited: self.limitsChanges
            )
            next[holder] = provision
        }
        if mode == .payPerRequest, table.settings.billingMode == .provisioned {
            try self.recordBillingSwitch(&next.options.capacity.switches)
        }
    }

    private static let switchesMax = 4

    /// Records a switch to on-demand billing, which is allowed four times in 24 hours.
    private func recordBillingSwitch(_ switches: inout [WallTime]) throws(ServiceError) {
        let period = self.reconciler.time.scaledDuration(of: .billingChanges)
        switches.removeAll { $0.nanoseconds + period <= self.wall.nanoseconds }
        if self.limitsChanges, switches.count >= Self.switchesMax {
            let next = WallTime(nanoseconds: switches[0].nanoseconds + period)
            throw ServiceError(
                .limitExceeded,
                "Subscriber limit exceeded: Update to PayPerRequest mode are limited to "
                    + "\(Self.switchesMax) times in 1 day(s). Last update at "
                    + "\(Self.formatDate(switches[switches.count - 1])). "
                    + "Next update can be made at "
                    + Self.formatDate(next)
            )
        }
        switches = (switches + [self.wall]).suffix(Self.switchesMax)
    }

    /// `Sat Feb 23 03:07:45 UTC 2019`.
    private static func formatDate(_ time: WallTime) -> String {
        let words = TimestampFormat.formatHTTPDate(time).split(separator: " ")
        return "\(words[0].prefix(3)) \(words[2]) \(words[1]) \(words[4]) UTC \(words[3])"
    }
}
