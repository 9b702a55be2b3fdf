import EventLoop
import NodeHost
import TestSupport
import Testing

@Suite("Commands that triggers call") struct FunctionCommandsTests {
    @Test("a trigger command waits until its leader holds the lease again")
    func lease() throws {
        let loop = try EventLoop()
        var leased: Set<UInt64> = [2]
        var answered: [UInt64] = []
        let commands = TriggerCommandRunner(
            loop,
            TriggerFunctionFiles("/nonexistent"),
            environment: [],
            mayBegin: { leased.contains($0) },
            onResult: { call, _ in answered.append(call) }
        )
        for call in [1, 2] as [UInt64] {
            let words = call == 1 ? ["/nonexistent/command"] : ["/bin/true"]
            commands.enqueue(
                .init(
                    call: call,
                    function: "f",
                    arguments: words,
                    directory: "/",
                    path: "",
                    event: []
                )
            )
        }
        // The first would have failed at once.
        #expect(loop.run { answered.contains(2) })
        #expect(answered == [2])
        leased.insert(1)
        #expect(loop.run { answered == [2, 1] })
        withExtendedLifetime(commands) {}
    }
}
