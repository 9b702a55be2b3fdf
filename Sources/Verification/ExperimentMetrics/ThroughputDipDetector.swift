import History

/// Finds the periods in which successes arrive more slowly than a threshold rate.
///
/// The surplus is the number of successes so far, minus the number that the threshold demands
/// (Page's CUSUM). It rises while the service is up, and falls while it is down. A dip therefore
/// runs from a peak to the next trough, and no window or bin blurs its edges.
struct ThroughputDipDetector {
    typealias Dip = (span: HistoryInterval, depth: Double)
    private typealias Point = (time: HistoryTime, level: Double)

    /// A dip is over once the surplus is this far above its trough after a second, or has
    /// regained its peak.
    private let recovery: Double
    private var peak: Point
    /// The lowest point of the current dip; nil outside a dip.
    private var trough: Point?
    private(set) var finishedDips: [Dip] = []

    /// Starts a curve at the level zero.
    init(start: HistoryTime, recovery: Double) {
        self.peak = (start, 0)
        self.recovery = recovery
    }

    /// The dip whose end is not confirmed, up to its lowest point so far.
    var openDip: Dip? {
        self.trough.map { (HistoryInterval(self.peak.time, $0.time), self.peak.level - $0.level) }
    }

    /// Adds a point; times must not decrease.
    mutating func addPoint(_ level: Double, at time: HistoryTime) {
        guard let trough = self.trough else {
            if level >= self.peak.level {
                self.peak = (time, level)
            } else {
                self.trough = (time, level)
            }
            return
        }
        if level < trough.level {
            self.trough = (time, level)
        } else if level >= self.peak.level
            || level - trough.level >= self.recovery && time >= trough.time + Downtime.second
        {
            self.finishedDips.append(
                (HistoryInterval(self.peak.time, trough.time), self.peak.level - trough.level)
            )
            (self.peak, self.trough) = ((time, level), nil)
        }
    }
}
