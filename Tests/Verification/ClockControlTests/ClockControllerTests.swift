import ClockControl
import Testing

@Suite("Clock controller") struct ClockControllerTests {
    private static let stepsMax = 100_000

    /// Returns the escape that ends the run before 60 jumps, if there is one.
    static func control(_ kernel: ModelKernel) -> ClockEscape? {
        let controller = ClockController(host: kernel)
        for _ in 0..<self.stepsMax where kernel.jumps < 60 {
            if case .escaped(_, let escape) = controller.step() { return escape }
        }
        return nil
    }

    @Test(arguments: UInt64(1)...100) func jumpsOnlyWhenNoThreadCanRun(seed: UInt64) {
        let kernel = ModelKernel(seed: seed)
        #expect(Self.control(kernel) == nil)
        #expect(kernel.violations == [])
        #expect(kernel.jumps == 60)
    }

    @Test func aProcessWithoutTheLibraryVoidsTheRunBeforeAnyJump() {
        let kernel = ModelKernel(seed: 1)
        kernel.processesHaveLibrary = false
        #expect(Self.control(kernel) == .noLibrary)
        #expect(kernel.jumps == 0)
    }

    @Test(arguments: [
        (BlockingCall.timed(number: 7), ClockEscape.timedSystemCall(number: 7)), (.hidden, .hidden),
    ])
    func aWaitThatKeepsRealTimeVoidsTheRun(call: BlockingCall, escape: ClockEscape) {
        let kernel = ModelKernel(seed: 1)
        kernel.unpublishedCall = call
        #expect(Self.control(kernel) == escape)
        #expect(kernel.violations == [])
    }

    @Test(arguments: [BlockingCall.connect, .output])
    func theClockDoesNotJumpWhileTheRunWaitsForTheOutside(call: BlockingCall) {
        let kernel = ModelKernel(seed: 1)
        kernel.unpublishedCall = call
        let controller = ClockController(host: kernel)
        #expect((0..<Self.stepsMax).contains { _ in controller.step() == .held })
        for _ in 0..<1_000 { _ = controller.step() }
        #expect(kernel.violations == [])
    }
}
