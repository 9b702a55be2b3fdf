import OperatingSystem
import Primitives
import SkippingClock

/// Measures how long a function's process waits for a processor, on the run's clock.
///
/// Lambda gives each process a share of its own, so that time would not pass on AWS.
struct ProcessorWaitMeter {
    private let process: SystemProcess
    /// The totals at the previous reading.
    private var wait: Nanoseconds = 0
    private var ownTime: Nanoseconds = 0
    private var workedTime = SharedClock.current?.workedTime ?? 0

    init(pid: Int32) { self.process = SystemProcess(pid) }

    /// Returns the wait since the previous call.
    mutating func take() -> Nanoseconds {
        guard let total = self.process.processorWait, total >= self.wait else { return 0 }
        let realWait = total - self.wait
        self.wait = total
        guard let workedTime = SharedClock.current?.workedTime,
            let ownTime = self.process.firstThreadTime
        else { return realWait }
        // A skipping clock advances during a wait only while other processes of the run work.
        let worked = workedTime - min(workedTime, self.workedTime)
        let own = ownTime - min(ownTime, self.ownTime)
        (self.workedTime, self.ownTime) = (workedTime, ownTime)
        return min(realWait, worked - min(worked, own))
    }
}
