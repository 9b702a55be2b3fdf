/// A question to a name server, as RFC 1035 §4.1 has it on the wire.
///
/// What follows the question, such as an option of EDNS, is not read: RFC 6891 §7 lets a server
/// answer as if it were not there.
public struct DNSQuery: Equatable, Sendable {
    static let headerBytes = 12
    private static let labelBytesMax = 63
    private static let nameBytesMax = 255
    /// The types of records, and the class of them all.
    enum Code {
        static let address: UInt16 = 1
        static let authority: UInt16 = 6
        static let text: UInt16 = 16
        static let internet: UInt16 = 1
    }

    /// In lower case.
    var labels: [String] = []
    var type: UInt16
    var isOfInternet: Bool
    /// Where the question ends in the message.
    var end: Int

    /// Nil unless there is exactly one question, and that is whole.
    init?(_ message: [UInt8]) {
        guard message.count > Self.headerBytes, message.number(at: 4) == 1 else { return nil }
        var place = Self.headerBytes
        while message[place] != 0 {
            // A longer one is a pointer, and before the only question is nothing to point to.
            let next = place + 1 + Int(message[place])
            guard message[place] <= Self.labelBytesMax, next < message.count,
                next - Self.headerBytes < Self.nameBytesMax
            else { return nil }
            let label = message[(place + 1)..<next].map { (65...90).contains($0) ? $0 + 32 : $0 }
            self.labels.append(String(decoding: label, as: UTF8.self))
            place = next
        }
        self.end = place + 5
        guard self.end <= message.count else { return nil }
        self.type = message.number(at: place + 1)
        self.isOfInternet = message.number(at: place + 3) == Code.internet
    }

    /// The message that asks for the address of a name.
    public static func message(for name: RouteName) -> [UInt8] {
        [0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0] + .name(name.text) + .number(Code.address)
            + .number(Code.internet)
    }

    /// How many records answer a question; nil for an error, or for what is no reply.
    public static func recordCount(in reply: [UInt8]) -> Int? {
        guard reply.count >= Self.headerBytes, reply[3] & 0x0F == 0 else { return nil }
        return Int(reply.number(at: 6))
    }
}

/// Numbers and names as DNS writes them.
extension [UInt8] {
    static func number(_ value: some FixedWidthInteger) -> [UInt8] {
        stride(from: value.bitWidth - 8, through: 0, by: -8).map {
            UInt8(truncatingIfNeeded: value >> $0)
        }
    }

    static func name(_ text: String) -> [UInt8] {
        text.split(separator: ".").flatMap { [UInt8($0.utf8.count)] + $0.utf8 } + [0]
    }

    func number(at place: Int) -> UInt16 { UInt16(self[place]) << 8 | UInt16(self[place + 1]) }
}
