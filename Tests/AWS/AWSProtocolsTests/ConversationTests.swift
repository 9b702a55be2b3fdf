import AWSProtocols
import JSON
import Testing

@Suite("Conversations") struct ConversationTests {
    private static let model = ServiceWireSchema(
        namespace: "com.example",
        xmlNamespace: "urn:x",
        timestampMembers: ["Times"],
        mapMembers: ["Map"],
        errorShapes: ["Old": "NewException"]
    )

    private func query(_ form: String) -> MultiProtocolRequest {
        MultiProtocolRequest(AWSServiceRequest(region: "r", body: Array(form.utf8)), Self.model)
    }

    private func cbor(_ hex: String) -> MultiProtocolRequest {
        let call = AWSServiceRequest(
            region: "r",
            path: "/service/S/operation/Get",
            body: bytes(hex: hex)
        )
        return MultiProtocolRequest(call, Self.model)
    }

    @Test func aQueryFormDecodesToATreeWithListsInIndexOrder() {
        let talk = self.query("Action=Get&L.member.10.N=c&L.member.9.N=a+b%26&Empty=")
        #expect(talk.operation == "Get")
        #expect(talk.input == ["Action": "Get", "Empty": "", "L": [["N": "a b&"], ["N": "c"]]])
        #expect(self.query(String(repeating: "a.", count: 100_000) + "=1").input == nil)
    }

    @Test func xmlHasTimesMapsAndEscapes() {
        let output: JSONValue = ["Times": [60], "Map": ["p99": .floatOrNull(2)], "Text": "<a&b>"]
        let body = self.query("Action=Get").makeReply(output, requestID: "1").body
        #expect(
            String(decoding: body, as: UTF8.self)
                == "<GetResponse xmlns=\"urn:x\"><GetResult><Times><member>1970-01-01T00:01:00Z"
                + "</member></Times><Map><entry><key>p99</key><value>2.0</value></entry></Map>"
                + "<Text>&lt;a&amp;b&gt;</Text></GetResult><ResponseMetadata>"
                + "<RequestId>1</RequestId></ResponseMetadata></GetResponse>\n"
        )
    }

    @Test func xmlReplacesCharactersThatItCannotHold() {
        let output: JSONValue = ["Text": "é😀\r\n\u{1B}\u{FFFE}\u{FFFF}"]
        let body = self.query("Action=Get").makeReply(output, requestID: "1").body
        let expected = "<Text>é😀&#xD;\n\u{FFFD}\u{FFFD}\u{FFFD}</Text>"
        #expect(String(decoding: body, as: UTF8.self).contains(expected))
    }

    /// Typed SDKs refuse an integer where the model has a double, and a time without its tag.
    @Test func cborKeepsIntegersDoublesAndTimesApart() {
        let body = self.cbor("").makeReply(
            ["n": 2, "x": .floatOrNull(2), "Times": [60]],
            requestID: "1"
        ).body
        #expect(body == bytes(hex: "a3 616e 02 6178 fb4000000000000000 6554696d6573 81 c1183c"))
    }

    @Test func cborIsOneMapAndNoMore() {
        #expect(self.cbor("a1 6161 c1 183c").input == ["a": 60])
        #expect(self.cbor("a1 6161 f97e00").input == ["a": "NaN"])
        #expect(self.cbor("a0 00").input == nil)
        #expect(self.cbor("80").input == nil)
    }

    @Test func anErrorReplyHasItsTypeAndLegacyQueryCode() {
        let talk = MultiProtocolRequest(AWSServiceRequest(region: "r", target: "S.Get"), Self.model)
        let reply = talk.makeErrorReply(ServiceFailure("Old", "no"), requestID: "1")
        #expect(reply.json == ["__type": "com.example#NewException", "message": "no"])
        #expect(reply.headers == [AWSServiceRequest.Parameter("x-amzn-query-error", "Old;Sender")])
    }

    static let times: [(String, Double?)] = [
        ("1970-01-01", 0), ("2024-02-29T12:00:00Z", 1_709_208_000),
        ("2024-02-29T13:30:00.25+01:30", 1_709_208_000.25),
        ("2024-02-29T07:00-0500", 1_709_208_000),
        ("2024-02-29T12:00:00", 1_709_208_000), ("2023-02-29", nil), ("2024-13-01", nil),
        ("2024-02-29T24:00:00Z", nil), ("2024-02-29T12:00:00Zx", nil), ("", nil),
    ]

    @Test(arguments: times) func timestampsParseAndRoundTripAsISO8601(
        text: String,
        seconds: Double?
    ) {
        #expect(CivilTime.parseISO8601(text) == seconds)
        if let seconds {
            #expect(CivilTime.parseISO8601(CivilTime.formatISO8601(seconds)) == seconds)
        }
    }
}
