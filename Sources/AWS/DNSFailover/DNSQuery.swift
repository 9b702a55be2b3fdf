/// A DNS query in the wire format of RFC 1035 §4.1.
///
/// Anything after the question section, such as an EDNS option, is ignored, as RFC 6891 §7 permits.
public struct DNSQuery: Equatable, Sendable {
    static let headerBytes = 12
    private static let labelBytesMax = 63
    private static let nameBytesMax = 255
    /// The supported record types and their class.
    enum RecordType {
        static let address: UInt16 = 1
        static let authority: UInt16 = 6
        static let text: UInt16 = 16
        static let internet: UInt16 = 1
    }

    /// The labels of the queried name, in lowercase.
    var labels: [String] = []
    var type: UInt16
    var isInternetClass: Bool
    /// The offset at which the question section ends.
    var end: Int

    /// Fails unless the question section has exactly one complete entry.
    init?(_ message: [UInt8]) {
        guard message.count > Self.headerBytes, message.bigEndianUInt16(at: 4) == 1 else {
            return nil
        }
        var offset = Self.headerBytes
        while message[offset] != 0 {
            // A larger length is a compression pointer, which is invalid in a message's first name.
            let next = offset + 1 + Int(message[offset])
            guard message[offset] <= Self.labelBytesMax, next < message.count,
                next - Self.headerBytes < Self.nameBytesMax
            else { return nil }
            let label = message[(offset + 1)..<next].map { (65...90).contains($0) ? $0 + 32 : $0 }
            self.labels.append(String(decoding: label, as: UTF8.self))
            offset = next
        }
        self.end = offset + 5
        guard self.end <= message.count else { return nil }
        self.type = message.bigEndianUInt16(at: offset + 1)
        self.isInternetClass = message.bigEndianUInt16(at: offset + 3) == RecordType.internet
    }

    /// Returns a query for a name's A record.
    public static func encodeQuery(for name: EndpointDNSName) -> [UInt8] {
        [0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0] + .encodeDNSName(name.text)
            + .bigEndianBytes(RecordType.address)
            + .bigEndianBytes(RecordType.internet)
    }

    /// Returns the number of records in the answer section, or nil for an error or a malformed
    /// reply.
    public static func recordCount(in reply: [UInt8]) -> Int? {
        guard reply.count >= Self.headerBytes, reply[3] & 0x0F == 0 else { return nil }
        return Int(reply.bigEndianUInt16(at: 6))
    }
}

/// The DNS wire encoding of numbers and names.
extension [UInt8] {
    static func bigEndianBytes(_ value: some FixedWidthInteger) -> [UInt8] {
        stride(from: value.bitWidth - 8, through: 0, by: -8).map {
            UInt8(truncatingIfNeeded: value >> $0)
        }
    }

    static func encodeDNSName(_ text: String) -> [UInt8] {
        text.split(separator: ".").flatMap { [UInt8($0.utf8.count)] + $0.utf8 } + [0]
    }

    func bigEndianUInt16(at offset: Int) -> UInt16 {
        UInt16(self[offset]) << 8 | UInt16(self[offset + 1])
    }
}
