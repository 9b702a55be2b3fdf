public import HTTP

/// The method and path that select a route.
public struct RoutePattern: Sendable {
    public let method: HTTPMethod
    public let path: String
    /// The name of the member that the path carries, and the fixed part before it.
    public let parameter: (name: String, prefix: String)?

    init(_ method: HTTPMethod, _ path: String) {
        (self.method, self.path) = (method, path)
        self.parameter = path.firstIndex(of: "{").map { open in
            (String(path[open...].dropFirst().dropLast()), String(path[..<open]))
        }
    }

    public func matches(method: HTTPMethod, path: String) -> Bool {
        method == self.method && self.matches(path: path)
    }

    func matches(path: String) -> Bool {
        self.parameter.map { path.hasPrefix($0.prefix) } ?? (path == self.path)
    }
}
