import Primitives

/// The router as the authoritative name server of its zone.
extension Router {
    private enum Status: UInt8 {
        case noError = 0
        case formatError = 1
        case noSuchName = 3
        case notImplemented = 4
        case refused = 5
    }

    private static let zone = RouteName.zone.split(separator: ".").map(String.init)

    /// The reply to a message of a client in a region, of less than 512 bytes.
    ///
    /// Nil for what has no header, or is a reply itself: two servers must not keep each other busy.
    public mutating func reply(to message: [UInt8], from origin: String) -> [UInt8]? {
        guard message.count >= DNSQuery.headerBytes, message[2] & 0x80 == 0 else { return nil }
        let query = DNSQuery(message)
        func reply(_ status: Status, answer: [UInt8] = [], authority: [UInt8] = []) -> [UInt8] {
            let isAuthoritative = !answer.isEmpty || !authority.isEmpty
            // The operation and the wish for recursion are repeated.
            let flags: UInt8 = 0x80 | message[2] & 0x79 | (isAuthoritative ? 0x04 : 0)
            var bytes = [message[0], message[1], flags, status.rawValue]
            for hasOne in [query != nil, !answer.isEmpty, !authority.isEmpty, false] {
                bytes += [0, hasOne ? 1 : 0]
            }
            if let query { bytes += message[DNSQuery.headerBytes..<query.end] }
            return bytes + answer + authority
        }
        guard message[2] & 0x78 == 0 else { return reply(.notImplemented) }
        guard let query else { return reply(.formatError) }
        guard query.isOfInternet, query.labels.suffix(Self.zone.count).elementsEqual(Self.zone)
        else { return reply(.refused) }
        if query.labels == Self.zone, query.type == DNSQuery.Code.authority {
            return reply(.noError, answer: self.authority)
        }
        for name in [RouteName.global] + self.members.map({ .regional($0.name) }) {
            let labels = name.text.split(separator: ".").map(String.init)
            if labels == query.labels, let record = self.record(query.type, of: name, origin) {
                return reply(.noError, answer: record)
            }
            // Also a name that only has others below it is there, and has no data (RFC 8020).
            if labels.suffix(query.labels.count).elementsEqual(query.labels) {
                return reply(.noError, authority: self.authority)
            }
        }
        return reply(.noSuchName, authority: self.authority)
    }

    /// The address that a name leads to, or as text the name of that region.
    private mutating func record(_ type: UInt16, of name: RouteName, _ origin: String) -> [UInt8]? {
        guard type == DNSQuery.Code.address || type == DNSQuery.Code.text,
            let answer = self.answer(name, from: origin),
            let region = self.regions.first(where: { $0.name == answer })
        else { return nil }
        let text = [UInt8(answer.utf8.count)] + answer.utf8
        let data = type == DNSQuery.Code.text ? text : region.address
        let nameOfQuestion: [UInt8] = [0xC0, UInt8(DNSQuery.headerBytes)]
        return Self.record(nameOfQuestion, type, self.settings.timeToLive, data)
    }

    /// The zone's SOA record, which tells resolvers how long to keep an empty answer (RFC 2308).
    private var authority: [UInt8] {
        let span = self.settings.negativeTimeToLive
        var data: [UInt8] = .name("ns." + RouteName.zone) + .name("hostmaster." + RouteName.zone)
        // The serial number and the times for secondary servers are as Route 53 has them.
        for number in [1, 7_200, 900, 1_209_600, Self.seconds(span)] { data += .number(number) }
        return Self.record(.name(RouteName.zone), DNSQuery.Code.authority, span, data)
    }

    private static func record(
        _ name: [UInt8],
        _ type: UInt16,
        _ timeToLive: Nanoseconds,
        _ data: [UInt8]
    ) -> [UInt8] {
        let parts: [[UInt8]] = [
            name, .number(type), .number(DNSQuery.Code.internet),
            .number(Self.seconds(timeToLive)), .number(UInt16(data.count)), data,
        ]
        return Array(parts.joined())
    }

    private static func seconds(_ span: Nanoseconds) -> UInt32 {
        UInt32(clamping: span / .seconds(1))
    }
}
