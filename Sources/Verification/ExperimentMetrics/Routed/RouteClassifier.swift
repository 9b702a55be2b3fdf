/// Sorts calls into routes: a method, and a path whose identifiers are replaced by `*`.
///
/// A segment is an identifier if it has the form of a number or a hash, or if many different
/// segments occur in its position. No word has a meaning.
enum RouteClassifier {
    typealias Route = (name: String, calls: [RoutedCall])

    /// The index of a call, and the bytes of its path that are being classified.
    private struct Entry {
        let call: Int
        private var segment: Range<Int32> = 0..<0
        private(set) var isIdentifier = false

        init(call: Int) { self.call = call }

        var isAtEnd: Bool { self.segment.isEmpty }

        /// Moves to the next segment before the query.
        mutating func advance(in path: String) {
            let (slash, query) = (UInt8(ascii: "/"), UInt8(ascii: "?"))
            var path = path
            path.withUTF8 { bytes in
                let rest = bytes[Int(self.segment.upperBound)...].drop { $0 == slash }
                let next = rest.prefix { $0 != slash && $0 != query }
                let digits = next.count { (0x30...0x39).contains($0) }
                self.segment = Int32(next.startIndex)..<Int32(next.endIndex)
                self.isIdentifier = digits == next.count || digits >= 4
            }
        }

        func text(in path: String) -> String {
            var path = path
            return path.withUTF8 { bytes in
                let range = Int(self.segment.lowerBound)..<Int(self.segment.upperBound)
                return String(decoding: UnsafeBufferPointer(rebasing: bytes[range]), as: UTF8.self)
            }
        }
    }

    /// More different segments in one position than this are identifiers.
    private static let siblingsMax = 12
    /// The routes with the fewest calls beyond this number are measured together.
    private static let routesMax = 50

    /// Returns a route for each step of the journey, and then the other routes by name.
    ///
    /// Each keeps its calls in the order of their starts.
    static func classify(_ calls: [RoutedCall], journeySteps: [String]) -> [Route] {
        let steps = journeySteps.enumerated().map { step, name in
            (name: name, calls: calls.filter { $0.journeyStep?.step == step })
        }
        let others = calls.indices.filter { calls[$0].journeyStep == nil }.map(Entry.init)
        var routes = others.grouped { calls[$0.call].method }.flatMap {
            self.split($0, of: calls, below: [])
        }
        if routes.count > self.routesMax {
            routes.sort { $0.calls.count > $1.calls.count }
            let rest = routes[self.routesMax...].flatMap { $0.calls }
            routes[self.routesMax...] = [
                ("other routes", rest.sorted { $0.span.from < $1.span.from })
            ]
        }
        return steps.filter { !$0.calls.isEmpty } + routes.sorted { $0.name < $1.name }
    }

    private static func split(_ entries: [Entry], of calls: [RoutedCall], below path: [String])
        -> [Route]
    {
        var entries = entries
        for index in entries.indices { entries[index].advance(in: calls[entries[index].call].path) }
        let ending = entries.selecting { $0.isAtEnd }
        let own: [Route] = ending.prefix(1).map {
            // A single route shares the storage of all calls.
            let members = ending.count == calls.count ? calls : ending.map { calls[$0.call] }
            return ("\(calls[$0.call].method) /\(path.joined(separator: "/"))", members)
        }
        entries = entries.selecting { !$0.isAtEnd }
        let words = self.findWords(in: entries, of: calls)
        let label = { (entry: Entry) -> String in
            guard !entry.isIdentifier, !words.isEmpty else { return "*" }
            let text = entry.text(in: calls[entry.call].path)
            return words.contains(text) ? text : "*"
        }
        return own
            + entries.grouped(by: label).flatMap {
                self.split($0, of: calls, below: path + [label($0[0])])
            }
    }

    /// Returns the entries' segments that are words, and not identifiers.
    private static func findWords(in entries: [Entry], of calls: [RoutedCall]) -> Set<String> {
        var (counts, words) = ([String: Int](), Set<String>())
        // Beyond the limit, more identifiers would not change the result.
        for entry in entries where !entry.isIdentifier || counts.count <= self.siblingsMax {
            let segment = entry.text(in: calls[entry.call].path)
            if !entry.isIdentifier { words.insert(segment) }
            guard words.count <= self.siblingsMax else { return [] }
            counts[segment, default: 0] += 1
        }
        // A rare word among many values is one more identifier, such as a hash with few digits.
        let hasManyValues =
            counts.count > self.siblingsMax || counts.values.count(where: { $0 <= 2 }) > 3
        return hasManyValues ? words.filter { counts[$0, default: 0] > 2 } : words
    }

    private static func segments(of target: some StringProtocol) -> [Substring] {
        String(target).utf8.prefix { $0 != UInt8(ascii: "?") }.split(separator: UInt8(ascii: "/"))
            .map { Substring($0) }
    }

    /// Returns the segments and query parameters of a call, any of which may name an operation.
    static func words(of call: RoutedCall) -> Set<Substring> {
        Set(call.path.utf8.split { "/?&".utf8.contains($0) }.map { Substring($0) })
    }

    /// Returns the calls that match a route such as `POST /orders/*`, or else those below it.
    static func select(_ route: String, from calls: [RoutedCall]) -> [RoutedCall] {
        let method = route.prefix { $0 != " " }
        let pattern = self.segments(of: route.dropFirst(method.count + 1))
        let below = calls.filter { call in
            call.method == method
                && self.segments(of: call.path).starts(with: pattern) {
                    $0 == $1 || $1 == "*" || $1.hasPrefix("{")
                }
        }
        let exact = below.filter { self.segments(of: $0.path).count == pattern.count }
        return exact.isEmpty && !pattern.isEmpty ? below : exact
    }
}
