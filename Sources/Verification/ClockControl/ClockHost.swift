/// A thread of the run.
public struct ClockThread: Hashable, Sendable {
    public let process: Int32
    public let id: Int32

    public init(process: Int32, id: Int32) { (self.process, self.id) = (process, id) }
}

/// A time at which a wait ends or a timer fires, in virtual nanoseconds.
public struct ClockDeadline: Equatable, Sendable {
    public let time: Int64
    /// The length that the wait had at its start.
    public let length: Int64

    public init(time: Int64, length: Int64) { (self.time, self.length) = (time, length) }
}

/// What the clock's library has published about a thread.
public struct PublishedWait: Sendable {
    public enum Kind: Sendable {
        /// The thread runs, or waits in a call that the library does not replace.
        case none
        case forAnyone
        /// Only a thread of the same process, or a signal, can end the wait.
        case forSibling
        /// The same, on a condition variable or semaphore without a notification during the wait.
        case forNotification
    }

    public var kind: Kind
    /// The number of waits that the thread has begun.
    public var number: UInt32
    public var deadline: ClockDeadline?
    /// Whether the thread has left a wait since the controller last saw it asleep.
    public var mayBeAwake: Bool

    public init(kind: Kind, number: UInt32, deadline: ClockDeadline?, mayBeAwake: Bool) {
        (self.kind, self.number) = (kind, number)
        (self.deadline, self.mayBeAwake) = (deadline, mayBeAwake)
    }
}

/// A timer that belongs to a process instead of a thread.
public struct PublishedTimer: Sendable {
    public let process: Int32
    public let deadline: ClockDeadline
    /// The process that listens, if this stands for a connection attempt that the kernel repeats.
    public let listener: Int32?

    public init(process: Int32, deadline: ClockDeadline, listener: Int32?) {
        (self.process, self.deadline, self.listener) = (process, deadline, listener)
    }
}

public enum ClockThreadState: Sendable {
    /// The thread has a processor, waits for one, or waits for a disk.
    case running
    case asleep
    /// A signal has stopped the thread, so it cannot meet its deadline.
    case stopped
    case gone
}

/// The system call in which a thread sleeps without the library's knowledge.
public enum BlockingCall: Equatable, Sendable {
    case untimed
    case timed(number: Int)
    case connect
    /// A write to the run's own output, whose reader is outside the run.
    case output
    /// The thread has woken meanwhile.
    case none
    /// The kernel does not let this user see the call.
    case hidden
}

/// A reason why a process keeps real time, which voids the run.
public enum ClockEscape: Equatable, Sendable {
    case noLibrary
    case timedSystemCall(number: Int)
    case hidden
    case wakeSignal
    case kernelTimer
    case socketTimeout
    case uptime
    case outsideServer(address: String)
    /// The kernel's own record shows that a jump overtook a message.
    case lateMessage
}

/// The operating system, as the controller sees it.
///
/// Threads run between any two calls.
public protocol ClockHost: AnyObject {
    var realTime: Int64 { get }
    var virtualTime: Int64 { get }
    /// A number that changes whenever a thread begins a wait.
    var activity: Int64 { get }
    var timers: [PublishedTimer] { get }

    /// Returns threads that it has not returned before.
    ///
    /// Only with `isThorough` does the result include every thread that exists at the call.
    func findNewThreads(isThorough: Bool) -> [ClockThread]
    /// Reports that no thread was being created during the latest thorough search.
    func confirmSearch()

    /// Returns nil if the process has ended. The kernel may add a running thread's time late.
    func processorTime(ofProcess process: Int32) -> Int64?
    func readState(of thread: ClockThread) -> ClockThreadState
    func publishedWait(of thread: ClockThread) -> PublishedWait
    func blockingCall(of thread: ClockThread) -> BlockingCall
    /// Whether the program that the thread ran at the latest `readState` has loaded the library.
    func hasLibrary(_ thread: ClockThread) -> Bool

    func wake(_ thread: ClockThread)
    func fireTimers(ofProcess process: Int32)
    func advanceClock(by nanoseconds: Int64, isJump: Bool)
    func forget(_ thread: ClockThread, isLastOfProcess: Bool)
}
