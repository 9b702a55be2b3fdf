import Primitives

/// The router as the authoritative name server of its zone.
extension FailoverRouter {
    private enum DNSResponseCode: UInt8 {
        case noError = 0
        case formatError = 1
        case noSuchName = 3
        case notImplemented = 4
        case refused = 5
    }

    private static let zone = EndpointDNSName.zone.split(separator: ".").map(String.init)

    /// Returns the reply, under 512 bytes, to a DNS message from a client in `origin`.
    ///
    /// A message that has no header or is itself a reply gets none, so two servers cannot loop.
    public mutating func makeDNSReply(to message: [UInt8], from origin: String) -> [UInt8]? {
        guard message.count >= DNSQuery.headerBytes, message[2] & 0x80 == 0 else { return nil }
        let query = DNSQuery(message)
        func encodeReply(_ status: DNSResponseCode, response: [UInt8] = [], authority: [UInt8] = [])
            -> [UInt8]
        {
            let isAuthoritative = !response.isEmpty || !authority.isEmpty
            // Echo the opcode and the recursion-desired flag.
            let flags: UInt8 = 0x80 | message[2] & 0x79 | (isAuthoritative ? 0x04 : 0)
            var bytes = [message[0], message[1], flags, status.rawValue]
            for hasOne in [query != nil, !response.isEmpty, !authority.isEmpty, false] {
                bytes += [0, hasOne ? 1 : 0]
            }
            if let query { bytes += message[DNSQuery.headerBytes..<query.end] }
            return bytes + response + authority
        }
        guard message[2] & 0x78 == 0 else { return encodeReply(.notImplemented) }
        guard let query else { return encodeReply(.formatError) }
        guard query.isInternetClass, query.labels.suffix(Self.zone.count).elementsEqual(Self.zone)
        else { return encodeReply(.refused) }
        if query.labels == Self.zone, query.type == DNSQuery.RecordType.authority {
            return encodeReply(.noError, response: self.authority)
        }
        for name in [EndpointDNSName.global] + self.members.map({ .regional($0.name) }) {
            let labels = name.text.split(separator: ".").map(String.init)
            if labels == query.labels,
                let record = self.makeDNSRecord(type: query.type, name: name, origin: origin)
            {
                return encodeReply(.noError, response: record)
            }
            // A name that only has subdomains exists too, but has no data (RFC 8020).
            if labels.suffix(query.labels.count).elementsEqual(query.labels) {
                return encodeReply(.noError, authority: self.authority)
            }
        }
        return encodeReply(.noSuchName, authority: self.authority)
    }

    /// Returns the A record of a name, or a TXT record with the name of its region.
    private mutating func makeDNSRecord(type: UInt16, name: EndpointDNSName, origin: String)
        -> [UInt8]?
    {
        guard type == DNSQuery.RecordType.address || type == DNSQuery.RecordType.text,
            let response = self.resolve(name, from: origin),
            let region = self.regions.first(where: { $0.name == response })
        else { return nil }
        let text = [UInt8(response.utf8.count)] + response.utf8
        let data = type == DNSQuery.RecordType.text ? text : region.address
        let queryNamePointer: [UInt8] = [0xC0, UInt8(DNSQuery.headerBytes)]
        return Self.encodeRecord(
            name: queryNamePointer,
            type: type,
            ttl: self.settings.timeToLive,
            data: data
        )
    }

    /// The zone's SOA record, which sets the TTL of negative responses (RFC 2308).
    private var authority: [UInt8] {
        let span = self.settings.negativeTimeToLive
        var data: [UInt8] =
            .encodeDNSName("ns." + EndpointDNSName.zone)
            + .encodeDNSName("hostmaster." + EndpointDNSName.zone)
        // The serial number and the timers for secondary servers match Route 53's.
        for number in [1, 7_200, 900, 1_209_600, Self.ttlSeconds(span)] {
            data += .bigEndianBytes(number)
        }
        return Self.encodeRecord(
            name: .encodeDNSName(EndpointDNSName.zone),
            type: DNSQuery.RecordType.authority,
            ttl: span,
            data: data
        )
    }

    private static func encodeRecord(
        name: [UInt8],
        type: UInt16,
        ttl timeToLive: Nanoseconds,
        data: [UInt8]
    ) -> [UInt8] {
        let parts: [[UInt8]] = [
            name, .bigEndianBytes(type), .bigEndianBytes(DNSQuery.RecordType.internet),
            .bigEndianBytes(Self.ttlSeconds(timeToLive)), .bigEndianBytes(UInt16(data.count)), data,
        ]
        return Array(parts.joined())
    }

    private static func ttlSeconds(_ span: Nanoseconds) -> UInt32 {
        UInt32(clamping: span / .seconds(1))
    }
}
