import HTTP

/// A client's operation that another node may have to be given as it was sent.
///
/// It is not packed before that is known: the request lies where it arrived, and its connection
/// goes on with another buffer. Of a buffer that holds more of others it takes a copy of its part.
public struct HandedOver: Sendable {
    private let bytes: [UInt8]
    private let target: Range<Int>
    private let body: Range<Int>
    private let tellsVersions: Bool

    private static let plain: UInt8 = 0
    private static let tellsVersions: UInt8 = 1

    /// A request whose parts are ranges of one buffer.
    public init(
        target: Range<Int>,
        body: Range<Int>,
        tellsVersions: Bool = false,
        in bytes: [UInt8]
    ) {
        self.tellsVersions = tellsVersions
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

    /// What is sent: the target, a byte that tells whether the answer carries header lines of
    /// versions (1) or not (0), the body.
    public var packed: [UInt8] {
        var packed: [UInt8] = []
        packed.reserveCapacity(self.target.count + 1 + self.body.count)
        packed.append(contentsOf: self.bytes[self.target])
        packed.append(self.tellsVersions ? Self.tellsVersions : Self.plain)
        packed.append(contentsOf: self.bytes[self.body])
        return packed
    }

    /// The operation of a packed request.
    ///
    /// - Throws: what its client is told.
    public static func decode(_ packed: [UInt8]) throws(ServiceError) -> Operation {
        let split = packed.firstIndex { $0 <= Self.tellsVersions } ?? packed.endIndex
        let operation = try OperationDecoder.decode(
            target: 0..<split,
            body: min(split + 1, packed.endIndex)..<packed.endIndex,
            in: packed,
            // The node that was asked has let it in.
            isControl: true
        )
        guard split < packed.endIndex, packed[split] == Self.tellsVersions else {
            return operation
        }
        return operation.tellingVersions()
    }
}
