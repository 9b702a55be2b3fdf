/// Sorts calls into routes: a method, and a path whose identifiers are replaced by `*`.
///
/// A segment is an identifier if it has the form of a number or a hash, or if many different
/// segments occur in its position. No word has a meaning.
enum RouteClassifier {
    typealias Route = (name: String, calls: [RoutedCall])
    private typealias Entry = (call: RoutedCall, rest: ArraySlice<Substring>)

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
        var routes = calls.filter { $0.journeyStep == nil }.grouped { $0.method }.flatMap { calls in
            self.split(calls.map { ($0, self.segments(of: $0.path)[...]) }, below: [])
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

    private static func split(_ entries: [Entry], below path: [Substring]) -> [Route] {
        let ending = entries.filter { $0.rest.isEmpty }.map { $0.call }
        var routes: [Route] = ending.prefix(1).map {
            ("\($0.method) /\(path.joined(separator: "/"))", ending)
        }
        let counts = Dictionary(
            entries.compactMap { $0.rest.first }.map { ($0, 1) },
            uniquingKeysWith: +
        )
        var words = Set(counts.keys).filter { !self.isIdentifier($0) }
        // A rare word among many values is one more identifier, such as a hash with few digits.
        if counts.count > self.siblingsMax || counts.values.count(where: { $0 <= 2 }) > 3 {
            words = words.filter { counts[$0, default: 0] > 2 }
        }
        if counts.keys.count(where: { !self.isIdentifier($0) }) > self.siblingsMax {
            words = []
        }
        let label = { (entry: Entry) in
            entry.rest.first.flatMap { words.contains($0) ? $0 : nil } ?? "*"
        }
        for group in entries.filter({ !$0.rest.isEmpty }).grouped(by: label) {
            routes += self.split(
                group.map { ($0.call, $0.rest.dropFirst()) },
                below: path + [label(group[0])]
            )
        }
        return routes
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
