import HTTP

/// The original bytes of a client request, kept in case it must be forwarded to another node.
///
/// Packing is deferred until then. The request retains its receive buffer, and the connection
/// switches to a new one. If other data fills most of that buffer, only this request's bytes are
/// copied.
public struct ForwardableRequest: Sendable {
    private let bytes: [UInt8]
    private let target: Range<Int>
    private let body: Range<Int>
    private let reportsVersions: Bool

    private static let plain: UInt8 = 0
    private static let reportsVersions: UInt8 = 1

    /// A request whose parts are ranges of one buffer.
    public init(
        target: Range<Int>,
        body: Range<Int>,
        reportsVersions: Bool = false,
        in bytes: [UInt8]
    ) {
        self.reportsVersions = reportsVersions
        guard (target.count + body.count) * 2 < bytes.count else {
            self.bytes = bytes
            self.target = target
            self.body = body
            return
        }
        self.bytes = Array(bytes[target]) + bytes[body]
        self.target = 0..<target.count
        self.body = target.count..<self.bytes.count
    }

    /// The wire form: the target, a byte that is 1 if versions are requested and else 0, and the
    /// body.
    public var packed: [UInt8] {
        var packed: [UInt8] = []
        packed.reserveCapacity(self.target.count + 1 + self.body.count)
        packed.append(contentsOf: self.bytes[self.target])
        packed.append(self.reportsVersions ? Self.reportsVersions : Self.plain)
        packed.append(contentsOf: self.bytes[self.body])
        return packed
    }

    /// Decodes the operation of a packed request.
    ///
    /// - Throws: The error to return to the client.
    public static func decode(_ packed: [UInt8]) throws(ServiceError) -> Operation {
        let split = packed.firstIndex { $0 <= Self.reportsVersions } ?? packed.endIndex
        let operation = try OperationDecoder.decode(
            target: 0..<split,
            body: min(split + 1, packed.endIndex)..<packed.endIndex,
            in: packed,
            // The forwarding node has already admitted the request.
            isControl: true
        )
        guard split < packed.endIndex, packed[split] == Self.reportsVersions else {
            return operation
        }
        return operation.withItemVersionReporting()
    }
}
