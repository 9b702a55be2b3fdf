import Agent
import ControlAPI
import Primitives
import Supervisor
import Testing

@Suite("Whose orders an agent takes")
struct ObedienceTests {
    private static func order(_ from: String, _ sequence: UInt64, _ deed: AgentOrder.Deed? = nil)
        -> AgentOrder
    {
        AgentOrder { ($0.supervisor, $0.sequence, $0.deed) = (from, sequence, deed) }
    }

    @Test("an order that comes after a later one is void, also after its supervisor has left")
    func overtaken() {
        var obedience = Obedience(patience: .seconds(60))
        #expect(obedience.take(Self.order("a", 2), now: 0) == .obey)
        #expect(obedience.take(Self.order("a", 1), now: 1) == .overtaken)
        #expect(obedience.take(Self.order("a", 4, .detach), now: 2) == .obey)
        #expect(obedience.take(Self.order("a", 3), now: 3) == .overtaken)
        #expect(obedience.take(Self.order("b", 1), now: 4) == .obey)
    }

    @Test("another supervisor takes over only from one that is silent")
    func succession() {
        var obedience = Obedience(patience: .seconds(60))
        #expect(obedience.take(Self.order("a", 1), now: 0) == .obey)
        #expect(obedience.take(Self.order("b", 1), now: Obedience.tenure - 1) == .refuse("a"))
        #expect(obedience.take(Self.order("b", 2), now: Obedience.tenure) == .obey)
        #expect(obedience.take(Self.order("a", 2), now: Obedience.tenure + 1) == .refuse("b"))
    }

    @Test("orders lapse once, and hold again when their supervisor is back")
    func lapse() {
        var obedience = Obedience(patience: 10)
        _ = obedience.take(Self.order("a", 1), now: 0)
        #expect([10, 11, 12].map { obedience.lapses(now: $0) } == [false, true, false])
        #expect(obedience.take(Self.order("a", 2), now: 20) == .obey)
        #expect([30, 31].map { obedience.lapses(now: $0) } == [false, true])
    }
}
