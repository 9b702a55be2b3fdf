import History
import Testing

@Suite("Fault notes") struct FaultNoteTests {
    @Test func distinguishesHitsFromInjections() {
        let hit = ParsedFaultEvent.formatAffectedRequest(
            faultID: "f2",
            effect: "error",
            request: ["a:b"],
            outcome: "x"
        )
        #expect(hit == "f2 error a:b: x")
        #expect(ParsedFaultEvent(parsing: hit).isHit)
        let injection = ParsedFaultEvent(parsing: "f1: kill us-east-1-a")
        #expect(!injection.isHit)
        #expect([injection.name, injection.detail] == ["f1", "kill us-east-1-a"])
        #expect(!ParsedFaultEvent(parsing: "kill us-east-1-a").isHit)
    }
}
