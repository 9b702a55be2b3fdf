import HTTP

/// The start line and the headers of a request or a response.
package struct MessageHead {
    private struct Field {
        /// The name in lowercase.
        var name: String
        var line: [UInt8]
    }

    /// The method of a request.
    private(set) var method = ""
    /// The target of a request, without the scheme and the host of an absolute URL.
    private(set) var target: ArraySlice<UInt8> = []
    /// The status of a response.
    private(set) var status = 0
    private(set) var isHTTP10 = false
    private(set) var contentLength: Int?
    package private(set) var isChunked = false
    private(set) var wantsWebSocket = false
    private(set) var isProbe = false
    private(set) var journey: JourneyTag?
    private(set) var senderEvidence = RequestSenderEvidence()
    private var reason: ArraySlice<UInt8> = []
    /// The elements of the Connection header.
    private var options: [String] = []
    /// The headers, except those that concern only one connection.
    private var fields: [Field] = []

    private static let optionsMax = 32

    var requestsClose: Bool { self.options.contains("close") }

    var keepsAlive: Bool {
        !self.requestsClose && (!self.isHTTP10 || self.options.contains("keep-alive"))
    }

    var isEventStream: Bool {
        self.values(ofHeader: "content-type").contains {
            $0.lowercased().hasPrefix("text/event-stream")
        }
    }

    /// Returns the values of a header, whose name is in lowercase.
    func values(ofHeader name: String) -> [String] {
        self.fields.filter { $0.name == name }.map {
            String(
                decoding: $0.line.dropFirst(name.utf8.count + 1).drop(while: HTTPSyntax.isBlank),
                as: UTF8.self
            )
        }
    }

    // MARK: Reading

    init(requestLine line: [UInt8]) throws(HTTPError) {
        let words = line.split(separator: 0x20)
        guard words.count == 3, words[0].allSatisfy(HTTPSyntax.isToken),
            words[1].allSatisfy({ $0 > 0x20 && $0 != 0x7F })
        else { throw .badRequestLine }
        (self.method, self.target) = (String(decoding: words[0], as: UTF8.self), words[1])
        self.senderEvidence.isGetOrHead = self.method == "GET" || self.method == "HEAD"
        try self.readVersion(words[2])
        let slash = UInt8(ascii: "/")
        if self.target.first == slash || self.method == "CONNECT" { return }
        if self.target.elementsEqual("*".utf8) { return }
        let start = Self.lowercased(self.target.prefix(8))
        guard let scheme = ["http://", "https://"].first(where: { start.hasPrefix($0) }) else {
            throw .badRequestLine
        }
        let path = self.target.dropFirst(scheme.count)
            .drop { $0 != slash && $0 != UInt8(ascii: "?") }
        self.target = path.first == slash ? path : [slash] + path
    }

    init(statusLine line: [UInt8]) throws(HTTPError) {
        guard line.count >= 12, line[8] == 0x20, line.count == 12 || line[12] == 0x20,
            let status = HTTPSyntax.parseDecimal(line, in: 9..<12), status >= 100, status != 101,
            line.allSatisfy(HTTPSyntax.isFieldContent)
        else { throw .badStatusLine }
        (self.status, self.reason) = (status, line.dropFirst(13))
        try self.readVersion(line[..<8])
    }

    private mutating func readVersion(_ word: ArraySlice<UInt8>) throws(HTTPError) {
        self.isHTTP10 = word.elementsEqual("HTTP/1.0".utf8)
        guard self.isHTTP10 || word.elementsEqual("HTTP/1.1".utf8) else {
            throw .unsupportedVersion
        }
    }

    mutating func addHeader(_ line: [UInt8]) throws(HTTPError) {
        let (nameRange, value) = try HTTPSyntax.parseHeaderLine(line, in: line.indices)
        let name = Self.lowercased(line[nameRange])
        switch name {
        case "content-length":
            guard let length = HTTPSyntax.parseDecimal(line, in: value),
                length == self.contentLength ?? length
            else { throw .badContentLength }
            self.contentLength = length
        case "transfer-encoding":
            guard Self.lowercased(line[value]) == "chunked" else { throw .badTransferEncoding }
            self.isChunked = true
        case "connection":
            self.options += Self.elements(of: line[value])
            guard self.options.count <= Self.optionsMax else { throw .headTooLarge }
        case "upgrade":
            if Self.elements(of: line[value]).contains("websocket") { self.wantsWebSocket = true }
        case ServiceRouter.probeHeader: self.isProbe = true
        case JourneyTag.header: self.journey = JourneyTag(elements: Self.elements(of: line[value]))
        case "keep-alive", "proxy-connection": break
        default:
            self.fields.append(Field(name: name, line: line))
            if self.status == 0 { self.recordSenderEvidence(name, value: line[value]) }
        }
    }

    private mutating func recordSenderEvidence(_ name: String, value: ArraySlice<UInt8>) {
        switch name {
        case "host": self.senderEvidence.host = value
        case "origin": self.senderEvidence.origin = value
        case "sec-fetch-site": self.senderEvidence.fetchSite = value
        case "sec-fetch-mode": self.senderEvidence.fetchMode = value
        case "accept": self.senderEvidence.hasAccept = true
        case "accept-encoding" where !value.isEmpty: self.senderEvidence.hasAcceptEncoding = true
        case "authorization": self.senderEvidence.hasAuthorization = true
        case "via" where value.elementsEqual(RequestSender.admittedVia.utf8):
            self.senderEvidence.isAdmitted = true
        default: break
        }
    }

    private static func lowercased(_ bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes.map { $0 &- 0x41 < 26 ? $0 | 0x20 : $0 }, as: UTF8.self)
    }

    private static func elements(of list: ArraySlice<UInt8>) -> [String] {
        list.split { $0 == UInt8(ascii: ",") || HTTPSyntax.isBlank($0) }.map(Self.lowercased)
    }

    // MARK: Writing

    package func appendRequest(to output: inout [UInt8]) {
        output += "\(self.method) ".utf8
        output += self.target
        output += " HTTP/1.1\r\n".utf8
        if !self.fields.contains(where: { $0.name == "host" }) {
            output += "Host: localhost\r\n".utf8
        }
        self.appendHeaders(to: &output, isChunked: self.isChunked, keepsAlive: self.keepsAlive)
    }

    package func appendResponse(
        to output: inout [UInt8],
        region: String,
        isChunked: Bool,
        keepsAlive: Bool
    ) {
        output += "HTTP/1.1 \(self.status) ".utf8
        output += self.reason
        output += "\r\nX-Atoll-Region: \(region)\r\n".utf8
        self.appendHeaders(to: &output, isChunked: isChunked, keepsAlive: keepsAlive)
    }

    private func appendHeaders(to output: inout [UInt8], isChunked: Bool, keepsAlive: Bool) {
        for field in self.fields where field.name == "host" || !self.options.contains(field.name) {
            output += field.line
            output += "\r\n".utf8
        }
        if isChunked {
            output += "Transfer-Encoding: chunked\r\n".utf8
        } else if let length = self.contentLength, !self.isChunked {
            output += "Content-Length: \(length)\r\n".utf8
        }
        output += (keepsAlive ? "Connection: keep-alive\r\n\r\n" : "Connection: close\r\n\r\n").utf8
    }
}
