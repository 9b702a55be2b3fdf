/// What a request says of itself.
///
/// It is asked only for keys that a policy names, so that nothing else is worked out.
public protocol RequestContext {
    /// Nil or empty where the key is absent.
    func values(of key: ContextKey) -> [String]?
}

/// A context that is all written down.
public struct FixedContext: RequestContext, Sendable {
    private let entries: [(key: ContextKey, values: [String])]

    public init(_ entries: [(key: String, values: [String])]) {
        self.entries = entries.map { (ContextKey($0.key), $0.values) }
    }

    public func values(of key: ContextKey) -> [String]? {
        self.entries.first { $0.key == key }?.values
    }
}
