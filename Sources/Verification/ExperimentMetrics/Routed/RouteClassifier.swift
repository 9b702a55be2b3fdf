/// Sorts calls into routes: a method, and a path whose identifiers are replaced by `*`.
///
/// A segment is an identifier if it has the form of a number or a hash, or if many different
/// segments occur in its position. No word has a meaning.
enum RouteClassifier {
    typealias Route = (name: String, calls: [RoutedCall])

    /// The index of a call, and the part of its path that has been classified.
    private struct Entry {
        let call: Int
        private var offset = 0

        init(call: Int) { self.call = call }

        /// Returns the next segment before the query, and moves past it.
        mutating func takeSegment(of path: String) -> Substring? {
            let bytes = path.utf8
            let (slash, query) = (UInt8(ascii: "/"), UInt8(ascii: "?"))
            var start = bytes.index(bytes.startIndex, offsetBy: self.offset)
            while start < bytes.endIndex, bytes[start] == slash { bytes.formIndex(after: &start) }
            var end = start
            while end < bytes.endIndex, bytes[end] != slash, bytes[end] != query {
                bytes.formIndex(after: &end)
            }
            self.offset = bytes.distance(from: bytes.startIndex, to: end)
            return start == end ? nil : Substring(bytes[start..<end])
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

    private static func split(_ entries: [Entry], of calls: [RoutedCall], below path: [Substring])
        -> [Route]
    {
        let words = self.findWords(in: entries, of: calls)
        var (ending, labels, groups) = ([Int](), [Substring](), [[Entry]]())
        for var entry in entries {
            guard let segment = entry.takeSegment(of: calls[entry.call].path) else {
                ending.append(entry.call)
                continue
            }
            let label = !self.isIdentifier(segment) && words.contains(segment) ? segment : "*"
            if let group = labels.firstIndex(of: label) {
                groups[group].append(entry)
            } else {
                labels.append(label)
                groups.append([entry])
            }
        }
        let own: [Route] = ending.prefix(1).map {
            // A single route shares the storage of all calls.
            let members = ending.count == calls.count ? calls : ending.map { calls[$0] }
            return ("\(calls[$0].method) /\(path.joined(separator: "/"))", members)
        }
        return own + zip(labels, groups).flatMap { self.split($1, of: calls, below: path + [$0]) }
    }

    /// Returns the entries' next segments that are words, and not identifiers.
    private static func findWords(in entries: [Entry], of calls: [RoutedCall]) -> Set<Substring> {
        var (counts, words) = ([Substring: Int](), Set<Substring>())
        for var entry in entries {
            guard let segment = entry.takeSegment(of: calls[entry.call].path) else { continue }
            if !self.isIdentifier(segment) {
                words.insert(segment)
                guard words.count <= self.siblingsMax else { return [] }
            } else if counts.count > self.siblingsMax {
                // More identifiers would not change the result.
                continue
            }
            counts[segment, default: 0] += 1
        }
        // A rare word among many values is one more identifier, such as a hash with few digits.
        let hasManyValues =
            counts.count > self.siblingsMax || counts.values.count(where: { $0 <= 2 }) > 3
        return hasManyValues ? words.filter { counts[$0, default: 0] > 2 } : words
    }

    private static func isIdentifier(_ segment: Substring) -> Bool {
        let digits = segment.utf8.count { (0x30...0x39).contains($0) }
        return digits == segment.utf8.count || digits >= 4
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
