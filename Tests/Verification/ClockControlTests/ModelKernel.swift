import ClockControl
import Primitives

/// A kernel whose threads run, wake each other, fork, stop and end between any two calls.
///
/// It knows the true state of each thread, and records every jump that the state forbids.
final class ModelKernel: ClockHost {
    final class Thread {
        let name: ClockThread
        var isRunnable = true
        var isGone = false
        var isFound = false
        var wait = PublishedWait(kind: .none, number: 0, deadline: nil, mayBeAwake: false)
        /// The number of actions before it sleeps, and the processor time that is not reported yet.
        var work = 3
        var unreported: Int64 = 0
        /// Whether it has published its wait and looks asleep, but is still on its processor.
        var isLeavingProcessor = false
        /// The real time at which it gets a processor again.
        var turn: Int64 = 0

        init(_ name: ClockThread) { self.name = name }
    }

    private(set) var realTime: Int64 = 0
    private(set) var virtualTime: Int64 = 0
    private(set) var activity: Int64 = 0
    private(set) var violations: [String] = []
    private(set) var jumps = 0
    let timers: [PublishedTimer] = []
    /// The call of every thread that sleeps outside the library.
    var unpublishedCall = BlockingCall.untimed
    var processesHaveLibrary = true

    private var random: SplitMix64
    private var threads: [Thread] = []
    private var times: [Int32: Int64] = [:]
    private var stopped: Set<Int32> = []
    private var nextID: Int32 = 1

    init(seed: UInt64) {
        self.random = SplitMix64(seed: seed)
        for _ in 0..<3 { self.create(in: nil) }
    }

    // MARK: Threads

    private func chance(_ count: UInt64) -> Bool { self.random.next(below: count) == 0 }

    private func pick(_ isWanted: (Thread) -> Bool) -> Thread? {
        self.threads.filter { !$0.isGone && isWanted($0) }.randomElement(using: &self.random)
    }

    private func create(in process: Int32?) {
        self.threads.append(Thread(ClockThread(process: process ?? self.nextID, id: self.nextID)))
        self.nextID += 1
    }

    private func canRun(_ thread: Thread) -> Bool {
        thread.isRunnable && !thread.isGone && !self.stopped.contains(thread.name.process)
    }

    private func runThreads() {
        self.realTime += 20_000
        for thread in self.threads where thread.turn <= self.realTime {
            while self.canRun(thread), thread.turn <= self.realTime {
                self.act(thread)
                self.delay(thread)
            }
            if thread.isLeavingProcessor, thread.turn <= self.realTime {
                self.leaveProcessor(thread)
            }
        }
    }

    /// Half of the delays are zero, and the others last up to several scans.
    private func delay(_ thread: Thread) {
        let calls = self.chance(2) ? 0 : self.random.next(below: 1 << self.random.next(below: 10))
        thread.turn = self.realTime + 20_000 * Int64(calls)
    }

    private func leaveProcessor(_ thread: Thread) {
        self.times[thread.name.process, default: 0] += thread.unreported
        (thread.unreported, thread.isLeavingProcessor) = (0, false)
    }

    private func act(_ thread: Thread) {
        if thread.wait.kind != .none {
            thread.wait = PublishedWait(
                kind: .none,
                number: thread.wait.number,
                deadline: nil,
                mayBeAwake: true
            )
        }
        thread.unreported += 1_000
        thread.work -= 1
        guard thread.work > 0 else { return self.sleep(thread) }
        let process = thread.name.process
        if self.chance(2) {
            self.wakeAnother(from: process)
        } else if self.chance(10), self.threads.count < 12 {
            self.create(in: self.chance(3) ? nil : process)
        } else if self.chance(20), thread.name.id != process {
            thread.isGone = true
            self.leaveProcessor(thread)
        } else if self.chance(30), process == 1, let other = self.pick({ $0.name.process != 1 }) {
            self.toggleStop(of: other.name.process)
        }
    }

    private func wakeAnother(from process: Int32) {
        let other = self.pick {
            !$0.isRunnable
                && ($0.name.process == process || [.none, .forAnyone].contains($0.wait.kind))
        }
        guard let other else { return }
        if other.wait.kind == .forNotification { other.wait.kind = .forSibling }
        self.makeRunnable(other)
    }

    private func makeRunnable(_ thread: Thread) {
        self.leaveProcessor(thread)
        self.delay(thread)
        (thread.isRunnable, thread.work) = (true, 1 + Int(self.random.next(below: 4)))
    }

    private func toggleStop(of process: Int32) {
        if self.stopped.remove(process) == nil { self.stopped.insert(process) }
        // Every thread runs in order to stop or to continue.
        self.times[process, default: 0] += 1
        for thread in self.threads where thread.name.process == process {
            self.leaveProcessor(thread)
        }
    }

    private func sleep(_ thread: Thread) {
        thread.isRunnable = false
        let kinds: [PublishedWait.Kind] = [.forAnyone, .forSibling, .forNotification]
        var kind = self.chance(2) ? .none : kinds.randomElement(using: &self.random)!
        // The first thread always has a deadline, so the run never deadlocks.
        if thread.name.id == 1 { kind = .forAnyone }
        guard kind != .none else { return self.leaveProcessor(thread) }
        let length = Int64(1 + self.random.next(below: 1_000)) * 1_000_000
        thread.wait = PublishedWait(
            kind: kind,
            number: thread.wait.number + 1,
            deadline: thread.name.id == 1 || self.chance(2)
                ? ClockDeadline(time: self.virtualTime + length, length: length) : nil,
            mayBeAwake: false
        )
        thread.isLeavingProcessor = true
        self.activity += 1
    }

    private func find(_ name: ClockThread) -> Thread {
        self.runThreads()
        return self.threads.first { $0.name == name }!
    }

    // MARK: The host

    func findNewThreads(isThorough: Bool) -> [ClockThread] {
        let found = self.threads.filter { !$0.isFound && (isThorough || self.chance(2)) }
        for thread in found { thread.isFound = true }
        self.runThreads()
        return found.map(\.name)
    }

    func confirmSearch() {}

    func processorTime(ofProcess process: Int32) -> Int64? {
        self.runThreads()
        return self.times[process] ?? 0
    }

    func readState(of name: ClockThread) -> ClockThreadState {
        let thread = self.find(name)
        // The hardest case: the thread wakes others and sleeps just before it is read.
        if self.canRun(thread), self.chance(2) {
            while self.canRun(thread) { self.act(thread) }
            thread.turn = self.realTime + 2_000_000
        }
        thread.wait.mayBeAwake = self.canRun(thread)
        if thread.isGone { return .gone }
        if self.stopped.contains(name.process) { return .stopped }
        return thread.isRunnable ? .running : .asleep
    }

    func publishedWait(of name: ClockThread) -> PublishedWait { self.find(name).wait }

    func blockingCall(of name: ClockThread) -> BlockingCall {
        self.find(name).isRunnable ? .none : self.unpublishedCall
    }

    func hasLibrary(_ thread: ClockThread) -> Bool { self.processesHaveLibrary }

    func wake(_ name: ClockThread) {
        let thread = self.find(name)
        // The signal is lost if it arrives before the thread has entered the kernel.
        guard !thread.isRunnable, !self.chance(5), let deadline = thread.wait.deadline,
            deadline.time <= self.virtualTime
        else { return }
        if thread.wait.kind == .forNotification { thread.wait.kind = .forSibling }
        self.makeRunnable(thread)
    }

    func fireTimers(ofProcess process: Int32) { self.violations.append("there is no timer") }

    func advanceClock(by nanoseconds: Int64, isJump: Bool) {
        self.virtualTime += nanoseconds
        guard isJump, nanoseconds > 0 else { return }
        self.jumps += 1
        for thread in self.threads where !thread.isGone {
            if self.canRun(thread) { self.violations.append("\(thread.name) could run") }
            if thread.wait.kind == .none, self.unpublishedCall != .untimed,
                !self.stopped.contains(thread.name.process)
            {
                self.violations.append("\(thread.name) waited in real time")
            }
            if let deadline = thread.wait.deadline, !self.stopped.contains(thread.name.process),
                self.virtualTime > deadline.time + deadline.length / 64
            {
                self.violations.append("\(thread.name) missed its deadline")
            }
        }
    }

    func forget(_ name: ClockThread, isLastOfProcess: Bool) {
        if !self.find(name).isGone { self.violations.append("\(name) still exists") }
        self.threads.removeAll { $0.name == name }
    }
}
