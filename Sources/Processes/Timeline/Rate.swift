/// How much a counter grew within the last second, however often it is read.
///
/// A counter that falls has begun anew, as that of a process that was started again does.
struct Rate {
    /// Ascending by time, the first of them about a second ago.
    private var readings: [(at: UInt64, count: UInt64)] = []

    private static let second: UInt64 = 1_000_000_000

    /// Takes a reading; nil while there is none to compare it with, and when there is no reading.
    mutating func take(_ count: UInt64?, at now: UInt64) -> UInt64? {
        guard let count else {
            self.readings = []
            return nil
        }
        if let last = self.readings.last, count < last.count {
            self.readings = [(last.at, 0)]
        }
        self.readings.append((now, count))
        while self.readings.count > 2, self.readings[1].at + Self.second <= now {
            self.readings.removeFirst()
        }
        let first = self.readings[0]
        guard now > first.at else { return nil }
        let grown = count - first.count
        return (grown * Self.second + (now - first.at) / 2) / (now - first.at)
    }
}
