import ControlAPI
import Dashboard
import JSON
import Testing
import TopUI

/// Somebody at the keyboard, while us-east-1 and eu-west-1 have lost each other.
private final class Hands {
    var state = TopState(
        TopScreen(
            film: SampleFilm.cut.film,
            size: ScreenSize(columns: 80, rows: 24),
            now: SampleFilm.end
        )
    )

    var screen: TopScreen { self.state.screen }

    func press(_ keys: String) -> [TopState.Order] {
        Key.all(in: Array(keys.utf8)).compactMap { self.state.pressed($0) }
    }

    func receive(_ name: String, _ json: JSONValue) -> Bool { self.state.received(name, json) }
}

@Suite("Keys") struct StateTests {
    private let hands = Hands()

    private static func ask(_ target: String, _ body: JSONValue, _ deed: Int) -> TopState.Order {
        .ask(method: "POST", target: target, body: body, deed: deed)
    }

    @Test("break what is selected") func faults() {
        #expect(
            self.hands.press("d") == [
                Self.ask("/v1/faults", ["kind": "region-down", "region": "us-east-1"], 1)
            ]
        )
        // Down to the second region, to its node b, and to the first way.
        #expect(
            self.hands.press("\u{1B}[B\u{1B}[C\u{1B}[Ck") == [
                Self.ask("/v1/faults", ["kind": "kill", "target": "eu-west-1-b"], 2)
            ]
        )
        #expect(
            self.hands.press("\tc") == [
                Self.ask(
                    "/v1/faults",
                    ["kind": "partition", "a": "us-east-1", "b": "eu-west-1"],
                    3
                )
            ]
        )
        #expect(self.hands.press("k").isEmpty)
        #expect(self.hands.screen.deed?.state == .refused("not available for this selection"))
    }

    @Test("heal what is selected, or all") func heals() {
        #expect(self.hands.press("h") == [Self.ask("/v1/heal", ["id": "f1"], 1)])
        #expect(self.hands.press("H") == [Self.ask("/v1/heal", [:], 2)])
        // ap-northeast-1 is not touched.
        #expect(self.hands.press("\u{1B}OB\u{1B}OBh").isEmpty)
    }

    @Test("leave, or first leave the help") func leaving() {
        for keys in ["q", "\u{1B}", "\u{3}"] { #expect(self.hands.press(keys) == [.leave]) }
        #expect(self.hands.press("?").isEmpty && self.hands.screen.page == .help)
        #expect(self.hands.press("\u{1B}").isEmpty && self.hands.screen.page == .cluster)
    }

    @Test("are waited for until they are whole") func pieces() {
        for cut in ["\u{1B}", "a\u{1B}[", "\u{1B}O", "\u{1B}[1;2"] {
            #expect(Key.isCut(Array(cut.utf8)), "\(cut.debugDescription)")
        }
        for whole in ["H", "\u{1B}OH", "\u{1B}[1;2A", "\u{1B}[Ak", "\u{1B}x"] {
            #expect(!Key.isCut(Array(whole.utf8)), "\(whole.debugDescription)")
        }
    }

    @Test("break nothing that is out of sight, and once however long they are held") func care() {
        #expect(self.hands.press("?k").isEmpty && self.hands.screen.page == .cluster)
        #expect(self.hands.press("ccc").count == 1)
        self.hands.state.resized(to: ScreenSize(columns: 79, rows: 24))
        #expect(self.hands.press("k").isEmpty)
    }

    @Test("break nothing while nobody answers") func silence() {
        self.hands.state.contactChanged(to: .silent)
        #expect(self.hands.press("d").isEmpty && self.hands.screen.deed != nil)
    }

    @Test("a deed tells what was measured, or why nothing was done") func deeds() {
        _ = self.hands.press("c")
        #expect(self.hands.screen.deed?.state == .asked)
        self.hands.state.answered(1, 409, ["error": "the cluster is stopping"])
        #expect(self.hands.screen.deed?.state == .refused("the cluster is stopping"))
        _ = self.hands.press("h")
        // The answer to an earlier key comes late.
        self.hands.state.answered(1, 200, [:])
        #expect(self.hands.screen.deed?.state == .asked)
        let report = HealReport { $0.healed = [Self.fault([Self.proof(ok: true)])] }
        self.hands.state.answered(2, 200, JSONValue(encoding: report))
        #expect(self.hands.screen.deed?.state == .done("none"))
    }

    private static func proof(ok: Bool, unproved: String? = nil) -> ControlAPI.Measurement {
        .init("a → b", before: "1 ms", after: "none", expected: "none", ok: ok, unproved: unproved)
    }

    private static func fault(_ proof: [ControlAPI.Measurement]) -> FaultStatus {
        FaultStatus { ($0.id, $0.measurements) = ("f1", proof) }
    }

    @Test("a deed has a ✓ only where a probe saw a difference") func unproved() {
        let proofs = [[], [Self.proof(ok: false)], [Self.proof(ok: true, unproved: "no response")]]
        for proof in proofs {
            var deed = Deed(text: "cut", askedAt: 0)
            deed.end(200, JSONValue(encoding: Self.fault(proof)))
            if case .unproved(let text) = deed.state, text.hasPrefix("f1, ") { continue }
            Issue.record("\(deed.state)")
        }
    }

    @Test("what is selected stays so while lists change, and ends with the thing") func selection()
    {
        _ = self.hands.press("\t\t")
        #expect(self.hands.screen.selection == .fault("f1"))
        var fault = SampleFilm.cut.faults[0]
        fault["to"] = 181_000_000
        fault["state"] = "healed"
        #expect(self.hands.receive("fault", fault))
        #expect(self.hands.screen.selection == .region(0))
    }

    @Test("a film goes on with what is sent") func following() {
        #expect(self.hands.receive("moment", SampleFilm().moment(181)))
        #expect(self.hands.screen.film.moments.last?.at == 181_000_000)
        #expect(!self.hands.receive("moment", SampleFilm().moment(9)))
        #expect(!self.hands.receive("moment", "nonsense") && !self.hands.receive("film", [:]))
    }
}
