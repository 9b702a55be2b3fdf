import Primitives

extension SimulationRun {
    /// Advances virtual time by the span, or until a failure.
    func advanceTime(by span: Nanoseconds) {
        let end = self.world.now + span
        while self.world.now < end, !self.hasFailed { self.world.run(until: end) }
    }

    /// Advances virtual time until a polled condition holds, and returns whether it did.
    func wait(
        _ limit: Nanoseconds,
        every step: Nanoseconds = .milliseconds(20),
        until holds: () -> Bool
    ) -> Bool {
        let end = self.world.now + limit
        while !holds() {
            guard self.world.now < end, !self.hasFailed else { return false }
            self.advanceTime(by: step)
        }
        return true
    }

    /// Waits for a condition, and fails the run with the message on timeout.
    @discardableResult
    func waitOrFail(
        within limit: Nanoseconds,
        every step: Nanoseconds = .milliseconds(20),
        message: String,
        file: StaticString = #fileID,
        line: UInt = #line,
        _ holds: () -> Bool
    ) -> Bool {
        if self.wait(limit, every: step, until: holds) { return true }
        self.recordFailure(.liveness, message, file: file, line: line)
        return false
    }
}
