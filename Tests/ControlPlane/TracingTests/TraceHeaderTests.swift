import Testing
import Tracing

@Suite("What headers say of a trace") struct TraceHeaderTests {
    static let trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    static let root = "Root=1-4bf92f35-77b34da6a3ce929d0e0e4736"
    static let span = "00f067aa0ba902b7"
    static let context = TraceContext(
        trace: 0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736,
        span: 0x00f0_67aa_0ba9_02b7
    )

    private func header(_ lines: String...) -> TraceHeader? {
        TraceHeader(among: Array(lines.map { $0 + "\r\n" }.joined().utf8)[...])
    }

    @Test(
        arguments: [
            ("traceparent: 00-\(trace)-\(span)-01", true),
            ("TraceParent:\t00-\(trace)-\(span)-00 ", false),
            ("traceparent: 00-\(trace)-\(span)-03", true),
            ("traceparent: 01-\(trace)-\(span)-01-more", true),
            ("X-Amzn-Trace-Id: \(root);Parent=\(span);Sampled=1", true),
            ("X-Amzn-Trace-Id: Sampled=0; Parent=\(span); \(root);Lineage=a:1", false),
            ("X-Amzn-Trace-Id: \(root);Parent=\(span);Sampled=?", nil),
        ] as [(String, Bool?)]
    )
    func validHeadersGiveTheParentAndSamplingFlag(line: String, isSampled: Bool?) {
        let expected = TraceHeader(parent: Self.context, isSampled: isSampled)
        #expect(self.header("Host: here", line) == expected)
    }

    @Test(arguments: [
        "traceparent:", "traceparent: 00-\(trace)-\(span)", "traceparent: ff-\(trace)-\(span)-01",
        "traceparent: 00-\(trace)-\(span)-01-more", "traceparent: 00-\(trace)0-\(span)-01",
        "traceparent: 00-\(trace.uppercased())-\(span)-01",
        "traceparent: 00-00000000000000000000000000000000-\(span)-01",
        "traceparent: 00-\(trace)-0000000000000000-01", "traceparents: 00-\(trace)-\(span)-01",
        "X-Amzn-Trace-Id: Parent=\(span)", "X-Amzn-Trace-Id: Root=1-4bf92f35",
    ])
    func malformedHeadersAreIgnored(line: String) { #expect(self.header(line) == nil) }

    @Test func theLastTraceparentOverridesOtherHeaders() {
        let own = TraceContext(trace: 1, span: 2)
        let found = self.header(
            "traceparent: " + Self.context.traceparent,
            "traceparent: " + own.traceparent,
            "X-Amzn-Trace-Id: \(Self.root)"
        )
        #expect(found == TraceHeader(parent: own, isSampled: true))
    }

    @Test func aLoadBalancersRootHasNoParent() {
        let parent = TraceContext(trace: Self.context.trace, span: 0)
        #expect(self.header("X-Amzn-Trace-Id: \(Self.root)")?.parent == parent)
    }
}
