/// The path of a route, split into segments.
struct PathPattern {
    /// The kinds of segment, in the order of their precedence.
    enum Kind: Int { case literal, parameter, greedy, defaultRoute }

    private let segments: [(kind: Kind, text: String)]

    init(_ path: String) {
        self.segments = path.split(separator: "/").map { part in
            if path == HTTPRoute.defaultPath { return (.defaultRoute, "") }
            guard part.hasPrefix("{"), part.hasSuffix("}") else { return (.literal, String(part)) }
            let name = part.dropFirst().dropLast()
            return name.hasSuffix("+")
                ? (.greedy, String(name.dropLast())) : (.parameter, String(name))
        }
    }

    /// A text that is equal for patterns which differ only in the names of their parameters.
    var shape: [String] {
        self.segments.map { "\($0.kind.rawValue)" + ($0.kind == .literal ? $0.text : "") }
    }

    /// The pattern with the lexicographically lower rank is the more specific one.
    var rank: [Int] { self.segments.map(\.kind.rawValue) }

    var isGreedy: Bool { self.segments.contains { $0.kind == .greedy || $0.kind == .defaultRoute } }

    /// Returns the values of the parameters, or nil if the path does not match.
    func match(_ parts: [Substring]) -> [(name: String, value: String)]? {
        var values: [(name: String, value: String)] = []
        var index = 0
        for (position, segment) in self.segments.enumerated() {
            if segment.kind == .defaultRoute { return [] }
            guard index < parts.count else { return nil }
            switch segment.kind {
            case .greedy:
                let last = parts.count - (self.segments.count - position)
                guard last >= index else { return nil }
                let range = parts[index].startIndex..<parts[last].endIndex
                values.append((segment.text, String(parts[index].base[range])))
                index = last
            case .parameter:
                guard !parts[index].isEmpty else { return nil }
                values.append((segment.text, String(parts[index])))
            case .literal, .defaultRoute: guard parts[index] == segment.text else { return nil }
            }
            index += 1
        }
        return parts.count == index ? values : nil
    }
}

/// Finds the most specific route for a request, as API Gateway does.
struct RouteTable {
    struct Match {
        var route: HTTPRoute
        /// The path's parameters, still percent-encoded.
        var parameters: [(name: String, value: String)]
    }

    /// The routes, most specific first.
    private let entries: [(pattern: PathPattern, route: HTTPRoute)]

    init(_ routes: [HTTPRoute]) {
        self.entries = routes.map { (PathPattern($0.path), $0) }.sorted { first, second in
            guard first.0.rank == second.0.rank else {
                return first.0.rank.lexicographicallyPrecedes(second.0.rank)
            }
            return first.1.method != HTTPRoute.anyMethod && second.1.method == HTTPRoute.anyMethod
        }
    }

    /// Whether any route belongs to a REST API, which rejects an unknown path with 403.
    var hasRESTRoute: Bool { self.entries.contains { $0.route.api == .rest } }

    /// Returns the route that an unmatched request would have without its trailing slash.
    func routeMissedBySlash(of request: IncomingRequest) -> HTTPRoute? {
        guard request.path.hasSuffix("/") else { return nil }
        return self.match(method: request.method, path: String(request.path.dropLast()))?.route
    }

    /// An HTTP API prefers any full match to a greedy one, and only a REST API ignores a trailing
    /// slash.
    func match(method: String, path: String) -> Match? {
        let parts = path.split(separator: "/")
        let exactParts = parts + (path.hasSuffix("/") ? [path[path.endIndex...]] : [])
        var greedy: Match?
        for (pattern, route) in self.entries
        where route.method == method || route.method == HTTPRoute.anyMethod {
            let ignoresSlash = route.api == .rest || route.path.hasSuffix("/")
            guard greedy == nil || !pattern.isGreedy,
                let values = pattern.match(ignoresSlash ? parts : exactParts)
            else { continue }
            let match = Match(route: route, parameters: values)
            guard route.api == .http, pattern.isGreedy else { return match }
            greedy = match
        }
        return greedy
    }
}
