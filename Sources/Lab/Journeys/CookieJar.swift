/// The cookies of one journey.
///
/// A journey is short and has one host, so only an empty value or `Max-Age=0` ends a cookie.
struct CookieJar {
    /// Browsers must keep at least this much (RFC 6265, section 6.1).
    private static let countMax = 50, bytesMax = 4_096

    private var cookies: [(name: Substring, pair: Substring)] = []

    var header: String? {
        self.cookies.isEmpty ? nil : self.cookies.map(\.pair).joined(separator: "; ")
    }

    /// Applies the value of a Set-Cookie header.
    mutating func store(_ line: String) {
        let parts = line.split(separator: ";").map { $0.drop(while: \.isWhitespace) }
        guard let pair = parts.first, let sign = pair.firstIndex(of: "="),
            pair.utf8.count <= Self.bytesMax
        else { return }
        let name = pair[..<sign]
        self.cookies.removeAll { $0.name == name }
        guard pair[sign...] != "=", !parts.contains(where: { $0.lowercased() == "max-age=0" })
        else { return }
        self.cookies = self.cookies.suffix(Self.countMax - 1) + [(name, pair)]
    }
}
