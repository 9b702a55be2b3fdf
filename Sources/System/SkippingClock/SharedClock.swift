import CClock
import OperatingSystem

/// The skipping clock, as a process that runs on it sees it.
public struct SharedClock: @unchecked Sendable {
    private let page: ClockPage

    /// Nil in real time.
    public static let current = atoll_clock_open().map { SharedClock(page: $0) }

    /// Whether the controller started this process itself.
    public var isCommand: Bool { atoll_clock_controller(self.page) == getppid() }

    /// The nanoseconds by which the run's processor time has advanced the clock so far.
    public var workedTime: UInt64 { UInt64(max(0, atoll_clock_worked(self.page))) }

    /// Voids the run if the clock ever jumps while a message waits for this thread's event loop.
    ///
    /// No fault may stop the thread's process.
    public func checkMessagesOfThisThread() { atoll_clock_check_own_messages(self.page) }

    /// Has these paths deleted if the run becomes void, and this process is its command.
    public func addLeftovers(_ paths: [String]) {
        guard self.isCommand else { return }
        let all = (Self.leftovers(in: self.page) + paths).flatMap { $0.utf8CString }
        // Beyond the limit, the repeated run reports the folder that is in its way.
        guard all.count < ATOLL_CLOCK_LEFTOVER_BYTES else { return }
        atoll_clock_leftovers(self.page).update(from: all, count: all.count)
    }

    static func leftovers(in page: ClockPage) -> [String] {
        let bytes = UnsafeRawBufferPointer(
            start: atoll_clock_leftovers(page),
            count: ATOLL_CLOCK_LEFTOVER_BYTES
        )
        return KernelText.strings(in: Array(bytes)).filter { !$0.isEmpty }
    }

    /// Makes the command's results final, or never returns if the run is void.
    public func confirmResults() {
        guard self.isCommand, !atoll_clock_close(self.page, Int32(ATOLL_CLOCK_SEALED)) else {
            return
        }
        // The controller ends this process as soon as it has read the reason.
        while true { pause() }
    }
}
