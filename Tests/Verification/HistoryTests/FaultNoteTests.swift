import History
import Testing

@Suite("Fault notes") struct FaultNoteTests {
    @Test func distinguishesHitsFromInjections() {
        let hit = FaultNote.hitText(faultID: "f2", effect: "error", request: ["a:b"], outcome: "x")
        #expect(hit == "f2 error a:b: x")
        #expect(FaultNote(parsing: hit).isHit)
        let injection = FaultNote(parsing: "f1: kill us-east-1-a")
        #expect(!injection.isHit)
        #expect([injection.name, injection.detail] == ["f1", "kill us-east-1-a"])
        #expect(!FaultNote(parsing: "kill us-east-1-a").isHit)
    }
}
