public import HTTP

/// Who a request says that it is from, and what it offers as proof; nothing of it is checked yet.
public struct Claim {
    /// What the ranges index: the request, or the decoded values of a presigned one's query.
    let bytes: [UInt8]
    /// `KEY/20150830/us-east-1/dynamodb/aws4_request`.
    var credential = 0..<0
    var signedHeaders = 0..<0
    var signature = 0..<0
    var date = 0..<0
    var token = 0..<0
    var isPresigned = false
    /// For how many seconds a presigned request says that it holds.
    var lifetime: Int?

    private static let lifetimeMax = 7 * 86_400

    public var keyID: String {
        self.bytes.withUnsafeBytes { bytes in
            let end = bytes.find("/", in: self.credential)
            return String(decoding: bytes.part(self.credential.lowerBound..<end), as: UTF8.self)
        }
    }

    /// Reads the `Authorization` header, or else the query.
    public init(
        _ request: HTTPRequest,
        _ bytes: [UInt8],
        _ headers: HeaderLines
    ) throws(SignatureFault) {
        let query = request.query
        let parameters = query.isEmpty ? [] : PercentCoding.parameters(in: bytes[query])
        guard !parameters.contains(where: { $0.name == "X-Amz-Algorithm" }) else {
            guard request.authorization.isEmpty else {
                throw .invalid(
                    "Found both 'X-Amz-Algorithm' as a query-string param and 'Authorization' as "
                        + "HTTP header."
                )
            }
            try self.init(presignedBy: parameters)
            return
        }
        try self.init(header: request.authorization, bytes, headers)
    }

    private init(
        header: Range<Int>,
        _ bytes: [UInt8],
        _ headers: HeaderLines
    ) throws(SignatureFault) {
        self.bytes = bytes
        let algorithm = bytes.withUnsafeBytes { self.read(header: header, $0, headers) }
        guard bytes[algorithm].starts(with: "AWS4-".utf8) else { throw .missing }
        var faults = ""
        func require(_ part: Range<Int>, _ name: StaticString) {
            if part.isEmpty { faults += "Authorization header requires '\(name)' parameter. " }
        }
        require(self.credential, "Credential")
        require(self.signature, "Signature")
        require(self.signedHeaders, "SignedHeaders")
        if self.date.isEmpty {
            faults +=
                "Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' "
                + "header. "
        }
        guard faults.isEmpty else { throw .incomplete(faults, of: bytes[header]) }
        guard bytes.withUnsafeBytes({ $0.has("AWS4-HMAC-SHA256" as StaticString, at: algorithm) })
        else { throw Self.unsupported(bytes[algorithm].text) }
    }

    /// - Returns: where the algorithm is named.
    private mutating func read(
        header: Range<Int>,
        _ bytes: UnsafeRawBufferPointer,
        _ headers: HeaderLines
    ) -> Range<Int> {
        let blank = bytes.find(" ", in: header)
        var start = blank + 1
        while start < header.upperBound {
            let end = bytes.find(",", in: start..<header.upperBound)
            let sign = bytes.find("=", in: start..<end)
            let (name, value) = (
                bytes.trimmed(start..<sign), bytes.trimmed(min(sign + 1, end)..<end)
            )
            if bytes.has("Credential" as StaticString, at: name) { self.credential = value }
            if bytes.has("SignedHeaders" as StaticString, at: name) { self.signedHeaders = value }
            if bytes.has("Signature" as StaticString, at: name) { self.signature = value }
            start = end + 1
        }
        func value(_ name: StaticString) -> Range<Int>? {
            headers.value(UnsafeRawBufferPointer(name), in: bytes)
        }
        self.date = value("x-amz-date") ?? value("date") ?? 0..<0
        self.token = value("x-amz-security-token") ?? 0..<0
        return header.lowerBound..<blank
    }

    private init(presignedBy parameters: [(name: String, value: String)]) throws(SignatureFault) {
        var bytes: [UInt8] = []
        var faults = ""
        func value(_ name: String) -> String? { parameters.last { $0.name == name }?.value }
        func take(_ name: String, isNeeded: Bool = true) -> Range<Int> {
            let start = bytes.count
            bytes += (value(name) ?? "").utf8
            if isNeeded, bytes.count == start {
                faults += "AWS query-string parameters must include '\(name)'. "
            }
            return start..<bytes.count
        }
        let credential = take("X-Amz-Credential")
        let signature = take("X-Amz-Signature")
        let signedHeaders = take("X-Amz-SignedHeaders")
        let date = take("X-Amz-Date")
        let token = take("X-Amz-Security-Token", isNeeded: false)
        guard faults.isEmpty else {
            throw .incomplete(faults + "Re-examine the query-string parameters.")
        }
        let algorithm = value("X-Amz-Algorithm") ?? ""
        guard algorithm == "AWS4-HMAC-SHA256" else {
            throw Self.unsupported(String(algorithm.prefix(200)))
        }
        self.bytes = bytes
        (self.credential, self.signature) = (credential, signature)
        (self.signedHeaders, self.date, self.token) = (signedHeaders, date, token)
        self.isPresigned = true
        guard let text = value("X-Amz-Expires") else { return }
        guard let lifetime = Int(text), 0...Self.lifetimeMax ~= lifetime else {
            throw .incomplete("X-Amz-Expires must be from 0 to \(Self.lifetimeMax) seconds.")
        }
        self.lifetime = lifetime
    }

    private static func unsupported(_ algorithm: String) -> SignatureFault {
        .incomplete("Unsupported AWS 'algorithm': '\(algorithm)'")
    }
}
