import HTTP

/// The collector's address and the sampling rate.
public struct TraceSettings: Equatable, Sendable {
    /// The port of a local collector that accepts OTLP over HTTP.
    public private(set) var port: UInt16
    public private(set) var path = "/v1/traces"
    /// The sampling rate for requests whose clients made no sampling decision.
    public var millionths: UInt32 = 1_000_000

    /// Reads `http://localhost:4318`, with or without a path; nil for another machine's address.
    public init?(address: String) {
        guard let address = LocalhostURL(address), address.hasExplicitPort else { return nil }
        self.port = address.port
        if address.path != "/" { self.path = address.path }
    }

    public var address: String { "http://127.0.0.1:\(self.port)\(self.path)" }

    /// Samples by the trace id's random low bits, so all requests of a trace get the same decision.
    public func shouldSample(_ trace: UInt128) -> Bool {
        UInt64(trace & (1 << 56 - 1)) % 1_000_000 < self.millionths
    }
}
