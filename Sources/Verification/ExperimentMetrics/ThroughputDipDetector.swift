import History

/// Finds the periods in which successes arrive more slowly than a threshold rate.
///
/// The surplus is the number of successes so far, minus the number that the threshold demands
/// (Page's CUSUM). It rises while the service is up, and falls while it is down. A dip therefore
/// runs from a peak to the next trough, and no window or bin blurs its edges. Its depth is the
/// number of successes that it lacks. The detector makes no estimate of its own: its callers get
/// lower and upper bounds by choosing the threshold, and the depth that they attribute to chance.
struct ThroughputDipDetector {
    typealias Dip = (span: HistoryInterval, depth: Double)
    private typealias Point = (time: HistoryTime, level: Double)

    /// A dip is over once the surplus is this far above its trough after a second, or has
    /// regained its peak.
    private let recovery: Double
    private var peak: Point
    /// The lowest point of the current dip; nil outside a dip.
    private var trough: Point?
    private var lastTime: HistoryTime
    /// The dips are in the order of time, do not overlap, and have a positive depth.
    private(set) var finishedDips: [Dip] = []

    /// Starts a curve at the level zero.
    init(start: HistoryTime, recovery: Double) {
        precondition(recovery >= 0, "a dip ends above its trough")
        self.peak = (start, 0)
        self.lastTime = start
        self.recovery = recovery
    }

    /// The dip whose end is not confirmed, up to its lowest point so far.
    var openDip: Dip? {
        self.trough.map { (HistoryInterval(self.peak.time, $0.time), self.peak.level - $0.level) }
    }

    /// Adds a point; times must not decrease.
    mutating func addPoint(_ level: Double, at time: HistoryTime) {
        precondition(time >= self.lastTime, "points are in the order of time")
        precondition(level.isFinite)
        self.lastTime = time
        guard let trough = self.trough else {
            if level >= self.peak.level {
                self.peak = (time, level)
            } else {
                self.trough = (time, level)
            }
            return
        }
        precondition(self.peak.time <= trough.time && trough.level < self.peak.level)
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
