public import Primitives

/// The history of increases and decreases in a table's or index's provisioned throughput.
///
/// DynamoDB allows four decreases at any time in a UTC day and then one per hour, for at most 27.
/// Lowering reads and writes together counts once.
public struct ThroughputChangeHistory: Equatable, Sendable {
    public var increasedAt: WallTime?
    public var decreasedAt: WallTime?
    /// The number of decreases on the UTC day of ``decreasedAt``.
    public var decreases: UInt64 = 0

    private static let freeDecreases: UInt64 = 4
    private static let hour = Nanoseconds.seconds(3_600)
    private static let day = Nanoseconds.seconds(86_400)

    public init() {}

    /// `NumberOfDecreasesToday`.
    public func decreaseCount(on time: WallTime) -> UInt64 {
        let day = self.decreasedAt.map { $0.nanoseconds / Self.day }
        return day == time.nanoseconds / Self.day ? self.decreases : 0
    }

    /// Records a throughput change, rejecting a decrease beyond the quota if `isLimited`.
    public mutating func recordChange(
        from old: ProvisionedThroughput,
        to new: ProvisionedThroughput,
        at time: WallTime,
        isLimited: Bool
    ) throws(ServiceError) {
        if new.readUnits < old.readUnits || new.writeUnits < old.writeUnits, new != .none {
            if isLimited { try self.checkDecreaseAllowed(at: time) }
            self.decreases = self.decreaseCount(on: time) + 1
            self.decreasedAt = time
        }
        if new.readUnits > old.readUnits || new.writeUnits > old.writeUnits {
            self.increasedAt = time
        }
    }

    private func checkDecreaseAllowed(at time: WallTime) throws(ServiceError) {
        guard let last = self.decreasedAt, self.decreaseCount(on: time) >= Self.freeDecreases else {
            return
        }
        let midnight = (last.nanoseconds / Self.day + 1) * Self.day
        let next = WallTime(nanoseconds: min(last.nanoseconds + Self.hour, midnight))
        guard time < next else { return }
        throw ServiceError(
            .limitExceeded,
            "Subscriber limit exceeded: Provisioned throughput decreases are limited within a "
                + "given UTC day. After the first \(Self.freeDecreases) decreases, each subsequent "
                + "decrease in the same UTC day can be performed at most once every 3600 seconds. "
                + "Number of decreases today: \(self.decreases). Last decrease at "
                + "\(Self.formatDate(last)). Next decrease can be made at \(Self.formatDate(next))"
        )
    }

    private static let names = """
        Monday Tuesday Wednesday Thursday Friday Saturday Sunday January February March April \
        May June July August September October November December
        """.split(separator: " ")

    /// `Wednesday, July 25, 2018 8:48:14 PM UTC`.
    private static func formatDate(_ time: WallTime) -> String {
        let words = TimestampFormat.formatHTTPDate(time).split(separator: " ")
        let fullName = { (short: Substring) in
            Self.names.first { $0.starts(with: short.prefix(3)) } ?? short
        }
        let hour = time.nanoseconds / Self.hour % 24
        return
            "\(fullName(words[0])), \(fullName(words[2])) "
            + "\(words[1].drop { $0 == "0" }), \(words[3]) "
            + "\((hour + 11) % 12 + 1)\(words[4].dropFirst(2)) \(hour < 12 ? "AM" : "PM") UTC"
    }
}
