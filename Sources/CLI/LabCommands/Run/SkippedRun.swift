import ClusterFiles
public import CommandKit
import EventLoop
import Experiments
import OperatingSystem
import SkippingClock
import UserText

/// Runs a command on the clock that skips the waiting, as the controller of that clock.
public enum SkippedRun {
    enum Outcome {
        case finished(exitCode: Int32)
        /// The run has been removed. The reason is a clause with unescaped text of the user.
        case void(reason: String)
    }

    /// The first argument of the internal command line that runs any program on the clock.
    public static let command = "skipping-clock"
    private static let voidExitCode: Int32 = 125

    public static func run(_ arguments: [String], _ console: Console) -> Int32 {
        guard !arguments.isEmpty else { return ExitCode.usageError }
        switch ClockedCommand.run(arguments, forwarding: InheritedProcessState.stopSignals) {
        case .exited(let status): return status
        case .void(let run):
            console.printError(TextEscaper.escapeForTerminal(run.explanation, max: 600))
            return self.voidExitCode
        }
    }

    /// Starts this process's own command line again, on the clock.
    static func repeatOwnCommand(experiment: String?, progress: RunProgress) -> Outcome {
        var file = stat()
        var reason = "the experiment comes from a pipe, which can be read only once"
        if stat(experiment ?? "", &file) != 0 || file.st_mode & S_IFMT != S_IFIFO {
            let arguments = [AtollBinary.ownPath] + InheritedProcessState.arguments
            switch ClockedCommand.run(arguments, forwarding: InheritedProcessState.stopSignals) {
            case .exited(let status): return .finished(exitCode: status)
            case .void(let run):
                for path in run.leftovers { try? Files.remove(path) }
                reason = run.explanation
            }
        }
        progress.log("cannot skip the waiting: " + TextEscaper.escapeForTerminal(reason, max: 600))
        progress.log("starting again in real time")
        return .void(reason: reason)
    }

    /// Makes this process end with the clock's controller, if that started it.
    static func terminateWithController() {
        if SharedClock.current?.isCommand == true { ParentMonitor.terminateOnParentExit() }
    }
}
