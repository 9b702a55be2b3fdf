import Agent
import ControlAPI
import Primitives
import Supervisor
import Testing

@Suite("Whose orders an agent takes")
struct ObedienceTests {
    private static func order(
        _ from: String,
        _ sequence: UInt64,
        _ action: AgentDesiredState.OneTimeNodeAction? = nil
    )
        -> AgentDesiredState
    {
        AgentDesiredState { ($0.supervisor, $0.sequence, $0.deed) = (from, sequence, action) }
    }

    @Test("an out-of-order command is outdated, even after its supervisor detaches")
    func overtaken() {
        var obedience = SupervisorLease(timeout: .seconds(60))
        #expect(obedience.admitCommand(Self.order("a", 2), now: 0) == .accept)
        #expect(obedience.admitCommand(Self.order("a", 1), now: 1) == .outdated)
        #expect(obedience.admitCommand(Self.order("a", 4, .detach), now: 2) == .accept)
        #expect(obedience.admitCommand(Self.order("a", 3), now: 3) == .outdated)
        #expect(obedience.admitCommand(Self.order("b", 1), now: 4) == .accept)
    }

    @Test("another supervisor takes over only from one that is silent")
    func repartition() {
        var obedience = SupervisorLease(timeout: .seconds(60))
        #expect(obedience.admitCommand(Self.order("a", 1), now: 0) == .accept)
        #expect(
            obedience.admitCommand(Self.order("b", 1), now: SupervisorLease.takeoverDelay - 1)
                == .reject("a")
        )
        #expect(
            obedience.admitCommand(Self.order("b", 2), now: SupervisorLease.takeoverDelay)
                == .accept
        )
        #expect(
            obedience.admitCommand(Self.order("a", 2), now: SupervisorLease.takeoverDelay + 1)
                == .reject("b")
        )
    }

    @Test("a supervisor's lease expires once and is renewed by its next command")
    func lapse() {
        var obedience = SupervisorLease(timeout: 10)
        _ = obedience.admitCommand(Self.order("a", 1), now: 0)
        #expect([10, 11, 12].map { obedience.expireIfDue(now: $0) } == [false, true, false])
        #expect(obedience.admitCommand(Self.order("a", 2), now: 20) == .accept)
        #expect([30, 31].map { obedience.expireIfDue(now: $0) } == [false, true])
    }
}
