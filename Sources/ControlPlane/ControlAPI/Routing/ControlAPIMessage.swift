public import JSON

/// A request or response of the control API, or a part of one.
///
/// Each stored property is a JSON member of the same name. Members are only ever added, and a new
/// member is optional, because the processes of a cluster can run different versions.
public protocol ControlAPIMessage: Codable, Sendable {
    init()
    /// The shapes of a message whose `kind` member selects its other members; empty for most.
    static var variants: [TaggedUnionVariant] { get }
}

/// The members, including `kind`, that a message has for one value of `kind`.
public struct TaggedUnionVariant: Sendable {
    public static let selector = "kind"

    public let kind: String
    public let members: [JSONTypeSchema.Member]
}

extension ControlAPIMessage {
    public static var variants: [TaggedUnionVariant] { [] }

    /// Creates a message and lets `fill` set its properties.
    public init(_ fill: (inout Self) -> Void) {
        self.init()
        fill(&self)
    }
}

/// The request of a route that takes no parameters.
public struct NoParameters: ControlAPIMessage {
    public init() {}
}

/// The response of a route that only confirms its request.
public struct Acknowledgment: ControlAPIMessage {
    public var ok = true
    public init() {}
}
