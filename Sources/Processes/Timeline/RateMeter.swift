/// A counter's growth over the last second, however often it is read.
///
/// A decrease means that the counter was reset, as after a process restart.
struct RateMeter {
    /// The readings of about the last second, oldest first.
    private var readings: [(at: UInt64, count: UInt64)] = []

    private static let second: UInt64 = 1_000_000_000

    /// Adds a reading and returns the rate, or nil if `count` is nil or there is no earlier
    /// reading.
    mutating func recordReading(_ count: UInt64?, at now: UInt64) -> UInt64? {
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
