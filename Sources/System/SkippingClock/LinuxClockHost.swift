import CClock
import ClockControl
import OperatingSystem

typealias ClockPage = UnsafeMutablePointer<atoll_clock_page>

/// Shows the controller this process's descendants, through `/proc` and the shared page.
final class LinuxClockHost: ClockHost {
    /// The open files of one thread; -1 until they are needed.
    private struct Files {
        var status: Int32 = -1
        var call: Int32 = -1
        /// The program that the latest status showed.
        var image: UInt64 = 0
    }

    private static let bufferBytes = 1_024

    private(set) var hasFoundThreads = false
    private let page: ClockPage
    private var finder = ThreadFinder()
    private var files: [Int32: Files] = [:]
    private let buffer = UnsafeMutablePointer<CChar>.allocate(capacity: bufferBytes)

    init(page: ClockPage) { self.page = page }

    deinit {
        for files in self.files.values { Self.closeAll(files) }
        self.buffer.deallocate()
    }

    private static func closeAll(_ files: Files) {
        for file in [files.status, files.call] where file >= 0 { close(file) }
    }

    private static func read(clock: clockid_t) -> Int64? {
        var time = timespec()
        guard clock_gettime(clock, &time) == 0 else { return nil }
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }

    // MARK: The page

    var realTime: Int64 { Self.read(clock: CLOCK_MONOTONIC)! }

    var virtualTime: Int64 { atoll_clock_now(self.page, self.realTime) }

    var activity: Int64 { atoll_clock_activity(self.page) }

    var timers: [PublishedTimer] {
        (0..<atoll_clock_timer_count(self.page)).compactMap { index in
            let timer = atoll_clock_timer_at(self.page, index).pointee
            guard timer.owner != 0, timer.deadline != 0, timer.deadline != .max else { return nil }
            return PublishedTimer(
                process: timer.owner,
                deadline: ClockDeadline(time: timer.deadline, length: timer.length),
                listener: timer.kind == ATOLL_TIMER_CONNECTION ? timer.listener : nil
            )
        }
    }

    func publishedWait(of thread: ClockThread) -> PublishedWait {
        let entry = atoll_clock_thread_at(self.page, thread.id).pointee
        let kind: PublishedWait.Kind =
            switch Int(entry.kind) {
            case ATOLL_WAITING_FOR_ANYONE: .forAnyone
            case ATOLL_WAITING_FOR_SIBLING: .forSibling
            case ATOLL_WAITING_FOR_NOTIFICATION:
                atoll_clock_was_notified(self.page, thread.id) ? .forSibling : .forNotification
            default: .none
            }
        return PublishedWait(
            kind: kind,
            number: entry.number,
            deadline: entry.deadline == 0
                ? nil : ClockDeadline(time: entry.deadline, length: entry.length),
            mayBeAwake: entry.is_awake
        )
    }

    func wake(_ thread: ClockThread) {
        atoll_clock_thread_at(self.page, thread.id).pointee.is_awake = true
        atoll_clock_wake(thread.process, thread.id)
    }

    func fireTimers(ofProcess process: Int32) {
        atoll_clock_thread_at(self.page, process).pointee.is_awake = true
        atoll_clock_fire_timers(self.page, process, self.virtualTime)
    }

    func advanceClock(by nanoseconds: Int64, isJump: Bool) {
        precondition(nanoseconds >= 0, "the clock never goes back")
        atoll_clock_advance(self.page, nanoseconds, isJump, self.realTime)
    }

    // MARK: The kernel

    func findNewThreads(isThorough: Bool) -> [ClockThread] {
        let threads = self.finder.search(isThorough: isThorough, now: self.realTime)
        self.hasFoundThreads = self.hasFoundThreads || !threads.isEmpty
        return threads
    }

    func confirmSearch() { self.finder.confirmSearch() }

    func processorTime(ofProcess process: Int32) -> Int64? {
        // This is the ID that clock_getcpuclockid would return.
        Self.read(clock: ~process << 3 | 2)
    }

    /// Reads one of a thread's files into the buffer; returns its length, or -1 with `errno`.
    private func read(_ name: StaticString, of thread: ClockThread, file: inout Int32) -> Int {
        if file < 0 {
            file = open("/proc/\(thread.process)/task/\(thread.id)/\(name)", O_RDONLY | O_CLOEXEC)
        }
        let count = file < 0 ? -1 : pread(file, self.buffer, Self.bufferBytes - 1, 0)
        self.buffer[max(0, count)] = 0
        return count
    }

    func readState(of thread: ClockThread) -> ClockThreadState {
        var files = self.files[thread.id] ?? Files()
        defer { self.files[thread.id] = files }
        let count = self.read("stat", of: thread, file: &files.status)
        guard count > 0, let nameEnd = strrchr(self.buffer, 0x29) else {
            // A thread that cannot be read for another reason must keep the clock from jumping.
            return count == 0 || errno == ESRCH || errno == ENOENT ? .gone : .running
        }
        let entry = atoll_clock_thread_at(self.page, thread.id)
        let state: ClockThreadState =
            switch UInt8(bitPattern: nameEnd[2]) {
            case UInt8(ascii: "S"): .asleep
            case UInt8(ascii: "T"), UInt8(ascii: "t"): .stopped
            case UInt8(ascii: "Z"), UInt8(ascii: "X"): .gone
            default: .running
            }
        entry.pointee.is_awake = state == .running
        if state == .asleep { files.image = atoll_clock_image(self.buffer, count) }
        return state
    }

    func hasLibrary(_ thread: ClockThread) -> Bool {
        let image = atoll_clock_thread_at(self.page, thread.process).pointee.image
        return image != 0 && image == self.files[thread.id]?.image
    }

    func blockingCall(of thread: ClockThread) -> BlockingCall {
        var files = self.files[thread.id] ?? Files()
        defer { self.files[thread.id] = files }
        guard self.read("syscall", of: thread, file: &files.call) > 0 else {
            return errno == EPERM || errno == EACCES || errno == ENOENT ? .hidden : .none
        }
        // The text is "running", or the call's number and its arguments in hexadecimal.
        var rest: UnsafeMutablePointer<CChar>?
        let number = strtol(self.buffer, &rest, 10)
        guard rest != self.buffer, number >= 0 else { return .none }
        let arguments = (0..<6).map { _ in UInt64(strtoul(rest!, &rest, 16)) }
        switch Int(atoll_clock_classify_call(number, arguments)) {
        case ATOLL_CALL_TIMED: return .timed(number: number)
        case ATOLL_CALL_CONNECT: return .connect
        case ATOLL_CALL_WRITE:
            return Self.isOwnOutput("/proc/\(thread.process)/fd/\(arguments[0])")
                ? .output : .untimed
        default: return .untimed
        }
    }

    private static func isOwnOutput(_ path: String) -> Bool {
        var (file, own) = (stat(), stat())
        return stat(path, &file) == 0
            && [STDOUT_FILENO, STDERR_FILENO].contains {
                fstat($0, &own) == 0 && (own.st_dev, own.st_ino) == (file.st_dev, file.st_ino)
            }
    }

    func forget(_ thread: ClockThread, isLastOfProcess: Bool) {
        if let files = self.files.removeValue(forKey: thread.id) { Self.closeAll(files) }
        let entry = atoll_clock_thread_at(self.page, thread.id)
        (entry.pointee.deadline, entry.pointee.kind) = (0, UInt8(ATOLL_NOT_WAITING))
        guard isLastOfProcess else { return }
        atoll_clock_forget_process(self.page, thread.process)
        self.finder.forget(process: thread.process)
    }
}
