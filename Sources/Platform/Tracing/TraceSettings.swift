import HTTP

/// Where spans go, and of how many requests.
public struct TraceSettings: Equatable, Sendable {
    /// Of a collector on this machine that takes OTLP over HTTP.
    public private(set) var port: UInt16
    public private(set) var path = "/v1/traces"
    /// The share of requests that are traced, of those whose clients have not decided it.
    public var millionths: UInt32 = 1_000_000

    /// Reads `http://localhost:4318`, with or without a path; nil for another machine's address.
    public init?(address: String) {
        guard let address = LocalAddress(address), address.namesPort else { return nil }
        self.port = address.port
        if address.path != "/" { self.path = address.path }
    }

    public var address: String { "http://127.0.0.1:\(self.port)\(self.path)" }

    /// By the trace's id, whose low bits are random: all requests of a trace fare alike.
    public func samples(_ trace: UInt128) -> Bool {
        UInt64(trace & (1 << 56 - 1)) % 1_000_000 < self.millionths
    }
}
