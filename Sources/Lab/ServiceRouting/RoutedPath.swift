/// A path under the router's `routes`, which includes the paths below it.
///
/// A segment `*` stands for any one segment.
struct RoutedPath: Sendable {
    /// Nil stands for a wildcard.
    private let segments: [ArraySlice<UInt8>?]

    init(_ text: String) {
        self.segments = Self.split(Array(text.utf8)[...]).map {
            $0 == [UInt8(ascii: "*")] ? nil : $0
        }
    }

    static func isValid(_ text: String) -> Bool {
        text.hasPrefix("/") && !text.hasSuffix("/") && !text.hasSuffix("*")
            && RoutedPath(text).segments.allSatisfy { segment in
                (segment ?? []).allSatisfy { $0 > 0x20 && $0 < 0x7F && !"*?{".utf8.contains($0) }
            }
    }

    private static func split(_ target: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        target.prefix { $0 != UInt8(ascii: "?") }
            .split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
    }

    /// The path with more segments wins, and then the one whose first wildcard comes later.
    func precedes(_ other: RoutedPath) -> Bool {
        let rank = { (path: RoutedPath) in
            [-path.segments.count] + path.segments.map { $0 == nil ? 1 : 0 }
        }
        return rank(self).lexicographicallyPrecedes(rank(other))
    }

    /// With `expandsPlaceholders`, a segment of the target that has a `{` matches any segment.
    func matches(_ target: ArraySlice<UInt8>, expandsPlaceholders: Bool = false) -> Bool {
        let parts = Self.split(target)
        return parts.count >= self.segments.count
            && zip(self.segments, parts).allSatisfy { segment, part in
                (segment == nil ? !part.isEmpty : segment == part)
                    || expandsPlaceholders && part.contains(UInt8(ascii: "{"))
            }
    }
}

extension RouterSettings {
    /// The routes, in the order in which the router tries them.
    var orderedRoutes: [(path: RoutedPath, service: String)] {
        self.routes.map { (RoutedPath($0.key), $0.value) }.sorted { $0.0.precedes($1.0) }
    }

    /// Returns the services that can get the calls to a path with placeholders.
    public func services(reachedBy path: String) -> [String] {
        guard path.hasPrefix("/") else { return [self.service] + self.pathServices }
        let target = Array(path.utf8)[...]
        var services: [String] = []
        for route in self.orderedRoutes where route.path.matches(target, expandsPlaceholders: true)
        {
            services.append(route.service)
            if route.path.matches(target) { return services }
        }
        return services + [self.service]
    }
}
