public import Primitives

/// What a signature must have been made for.
public struct SignatureTerms {
    /// Nil when any will do.
    public let region: String?
    public let service: String
    /// How far its date may be from the clock here.
    public let clockDifference: Nanoseconds

    public init(region: String?, service: String, clockDifference: Nanoseconds) {
        self.region = region
        self.service = service
        self.clockDifference = clockDifference
    }
}

/// What is refused before anybody's key is looked for, in the service's order.
extension Claim {
    public func check(_ terms: SignatureTerms, now: WallTime) throws(SignatureFault) {
        let fault = self.bytes.withUnsafeBytes { bytes in
            self.dateFault(bytes, terms, now: now.epochSecond) ?? self.hostFault(bytes)
                ?? self.scopeFault(bytes, terms)
        }
        if let fault { throw fault }
    }

    private func dateFault(
        _ bytes: UnsafeRawBufferPointer,
        _ terms: SignatureTerms,
        now: Int
    ) -> SignatureFault? {
        guard let signedAt = SigningDate.seconds(bytes.part(self.date)) else {
            return .incomplete(
                "Date must be in ISO-8601 'basic format'. Got '\(self.bytes[self.date].text)'. "
                    + "See http://en.wikipedia.org/wiki/ISO_8601"
            )
        }
        let ahead = Int(terms.clockDifference / 1_000_000_000)
        let behind = self.lifetime ?? ahead
        guard signedAt < now - behind || signedAt > now + ahead else { return nil }
        func span(_ seconds: Int) -> String {
            seconds % 60 == 0 ? "\(seconds / 60) min." : "\(seconds) sec."
        }
        let text = SigningDate.text(seconds:)
        return .invalid(
            signedAt < now
                ? "Signature expired: \(text(signedAt)) is now earlier than \(text(now - behind)) "
                    + "(\(text(now)) - \(span(behind)))"
                : "Signature not yet current: \(text(signedAt)) is still later than "
                    + "\(text(now + ahead)) (\(text(now)) + \(span(ahead)))"
        )
    }

    private func hostFault(_ bytes: UnsafeRawBufferPointer) -> SignatureFault? {
        var start = self.signedHeaders.lowerBound
        while start < self.signedHeaders.upperBound {
            let end = bytes.find(";", in: start..<self.signedHeaders.upperBound)
            if bytes.has("host" as StaticString, at: start..<end) { return nil }
            start = end + 1
        }
        return .invalid("'Host' must be a 'SignedHeader' in the AWS Authorization.")
    }

    private func scopeFault(
        _ bytes: UnsafeRawBufferPointer,
        _ terms: SignatureTerms
    ) -> SignatureFault? {
        let end = self.credential.upperBound
        func part(after former: Range<Int>) -> Range<Int> {
            let start = min(former.upperBound + 1, end)
            return start..<bytes.find("/", in: start..<end)
        }
        let day = part(after: self.credential.lowerBound..<bytes.find("/", in: self.credential))
        let region = part(after: day)
        let service = part(after: region)
        let last = part(after: service)
        guard service.upperBound < end, last.upperBound == end else {
            return .incomplete(
                "Credential must have exactly 5 slash-delimited elements, e.g. "
                    + "keyid/date/region/service/term, got '\(self.bytes[self.credential].text)'"
            )
        }
        var faults = ""
        if let wanted = terms.region, !bytes.has(wanted, at: region) {
            faults +=
                "Credential should be scoped to a valid region, not '\(self.bytes[region].text)'. "
        }
        if !bytes.has(terms.service, at: service) {
            faults += "Credential should be scoped to correct service: '\(terms.service)'. "
        }
        if !bytes.has("aws4_request" as StaticString, at: last) {
            faults +=
                "Credential should be scoped with a valid terminator: 'aws4_request', not "
                + "'\(self.bytes[last].text)'. "
        }
        if !bytes.has(bytes.part(self.date.prefix(8)), at: day) {
            faults +=
                "Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date "
                + "from HTTP: '\(self.bytes[day].text)' != "
                + "'\(self.bytes[self.date.prefix(8)].text)', from '\(self.bytes[self.date].text)'."
        }
        return faults.isEmpty ? nil : .invalid(faults)
    }
}
