import Primitives

/// The cookies of one journey, stored and sent as RFC 6265 specifies.
///
/// The router stands for the service's real domain and its TLS endpoint, so the attributes `Domain`
/// and `Secure` restrict nothing. Times are seconds since 1970.
package struct CookieJar {
    private struct Cookie {
        var name, value, path: String
        var expiresAt = Double.infinity
    }

    /// Browsers must keep at least this much (section 6.1).
    private static let countMax = 50, bytesMax = 4_096

    /// In the order of their creation.
    private var cookies: [Cookie] = []

    package init() {}

    var values: [String] { self.cookies.map(\.value) }

    package var byteCount: Int {
        self.cookies.reduce(0) {
            $0 + $1.name.utf8.count + $1.value.utf8.count + $1.path.utf8.count
        }
    }

    /// Returns the value of the Cookie header for a request target (section 5.4).
    package func header(for target: String, now: Double) -> String? {
        let path = target.prefix { $0 != "?" }
        let sent = self.cookies.filter { cookie in
            cookie.expiresAt > now && path.hasPrefix(cookie.path)
                && (cookie.path.hasSuffix("/")
                    || path.dropFirst(cookie.path.count).first ?? "/" == "/")
        }.sorted { $0.path.count > $1.path.count }
        return sent.isEmpty ? nil : sent.map { "\($0.name)=\($0.value)" }.joined(separator: "; ")
    }

    /// Applies a Set-Cookie header of the response to a request target (sections 5.2 and 5.3).
    package mutating func store(_ line: String, from target: String, now: Double) {
        let parts = line.split(separator: ";", omittingEmptySubsequences: false).map(Self.splitPair)
        guard let value = parts[0].value, !parts[0].name.isEmpty,
            parts[0].name.utf8.count + value.utf8.count <= Self.bytesMax
        else { return }
        let values = { (name: String) in
            parts.dropFirst().filter { $0.name.lowercased() == name }.map { $0.value ?? "" }
        }
        let path = values("path").last.flatMap { $0.hasPrefix("/") ? $0 : nil }
        var cookie = Cookie(
            name: parts[0].name,
            value: value,
            path: path ?? Self.folder(of: target)
        )
        cookie.expiresAt =
            values("max-age").compactMap(Self.parseAge).last.map { now + $0 }
            ?? values("expires").compactMap(Self.parseDate).last ?? .infinity
        if let old = self.cookies.firstIndex(where: {
            $0.name == cookie.name && $0.path == cookie.path
        }) {
            self.cookies[old] = cookie
        } else {
            self.cookies.append(cookie)
        }
        self.cookies = self.cookies.filter { $0.expiresAt > now }.suffix(Self.countMax)
    }

    private static func splitPair(_ text: Substring) -> (name: String, value: String?) {
        let sides = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map {
            String($0.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
        }
        return (sides[0], sides.dropFirst().first)
    }

    /// Returns the default path of a cookie (section 5.1.4).
    private static func folder(of target: String) -> String {
        let path = target.prefix { $0 != "?" }
        let folder = path[..<(path.lastIndex(of: "/") ?? path.startIndex)]
        return folder.isEmpty ? "/" : String(folder)
    }

    private static func isDigit(_ character: Character) -> Bool { ("0"..."9").contains(character) }

    private static func parseAge(_ text: String) -> Double? {
        text.trimmingPrefix("-").allSatisfy(self.isDigit) ? Double(text) : nil
    }

    /// Reads a date in any of the formats that servers use (section 5.1.1).
    private static func parseDate(_ text: String) -> Double? {
        let months = [
            "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
        ]
        var (time, day, month, year): ([Int]?, Int?, Int?, Int?)
        for token in text.lowercased().split(whereSeparator: {
            !$0.isLetter && !self.isDigit($0) && $0 != ":"
        }) {
            let digits = token.prefix(while: self.isDigit)
            let fields = token.split(separator: ":").map { $0.prefix(while: self.isDigit) }
            if time == nil, fields.count == 3, fields.allSatisfy({ (1...2).contains($0.count) }) {
                time = fields.compactMap { Int($0) }
            } else if day == nil, (1...2).contains(digits.count) {
                day = Int(digits)
            } else if month == nil, let index = months.firstIndex(of: String(token.prefix(3))) {
                month = index + 1
            } else if year == nil, (2...4).contains(digits.count) {
                year = Int(digits).map { $0 < 70 ? $0 + 2_000 : $0 < 100 ? $0 + 1_900 : $0 }
            }
        }
        guard let time, let day, let month, let year, time.count == 3, year > 1_600 else {
            return nil
        }
        let date = CalendarTime(
            year: year,
            month: month,
            day: day,
            hour: time[0],
            minute: time[1],
            second: time[2]
        )
        return date.map { Double($0.epochSeconds) }
    }
}
