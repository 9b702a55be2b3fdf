public import CommandKit
import ControlAPI
import OperatingSystem
import Primitives
import SkippingClock

/// Prints a run's progress to standard error.
@MainLoop public final class RunProgress {
    nonisolated let console: Console
    private nonisolated var style: TextStyle { self.console.errorStyle }
    /// Whether standard output is reserved for JSON, so that programs print to standard error.
    let isJSON: Bool
    private var lastTrafficLog: Nanoseconds = 0

    private static let trafficLogInterval: Nanoseconds =
        .seconds(SharedClock.current == nil ? 5 : 30)

    public nonisolated init(_ console: Console, isJSON: Bool) {
        self.console = console
        self.isJSON = isJSON
    }

    /// Resets the clock for a new run.
    func resetLogTimer() { self.lastTrafficLog = 0 }

    /// The descriptor for a program's output; nil inherits standard output.
    var programOutput: Int32? { self.isJSON ? STDERR_FILENO : nil }

    public nonisolated func log(_ text: String) {
        self.console.printToStandardError(self.style.dim("atoll │ ") + text + "\n")
    }

    func logStep(_ step: ExperimentPlan.Step, at time: Nanoseconds) {
        let request = step.barrier.map { "request \($0.request): " } ?? ""
        self.log(
            Self.formatElapsedTime(time) + request
                + self.style.bold("\(step.kindName) \(step.text)")
        )
    }

    /// Prints the outcome of a table step.
    func logOutcome(_ text: String, took span: Nanoseconds, at time: Nanoseconds) {
        self.log(
            Self.formatElapsedTime(time) + "   \(text) "
                + self.style.dim("(\(DisplayFormat.duration(span)))")
        )
    }

    /// The time, counted from the first request, from which the next rates are printed.
    var nextTrafficLog: Nanoseconds { self.lastTrafficLog + Self.trafficLogInterval }

    /// Prints each region's request rate and failures, every few seconds.
    func logTraffic(at time: Nanoseconds, _ regions: () -> [LiveTrafficMonitor.RegionCounts]) {
        guard time >= self.nextTrafficLog else { return }
        let seconds = max(1, (time - self.lastTrafficLog) / 1_000_000_000)
        self.lastTrafficLog = time
        let texts = regions().map { region in
            var text = "\(region.name) \(UInt64(region.succeeded) / seconds)/s"
            if region.failed > 0 { text += self.style.red(" \(region.failed) failed") }
            if region.waiting > 0 { text += self.style.red(" \(region.waiting) waiting") }
            return text
        }
        guard !texts.isEmpty else { return }
        self.log(Self.formatElapsedTime(time) + texts.joined(separator: "   "))
    }

    private static func formatElapsedTime(_ time: Nanoseconds) -> String {
        let text = "\(time / 1_000_000_000)s"
        return String(repeating: " ", count: max(0, 5 - text.count)) + text + "  "
    }
}
