/// One JSON object with the members of two messages, whose names must differ.
@dynamicMemberLookup
public struct MergedJSONMessage<Base: ControlAPIMessage, Extra: ControlAPIMessage>:
    ControlAPIMessage
{
    public var base: Base
    public var extra: Extra

    public init(_ base: Base, _ extra: Extra) { (self.base, self.extra) = (base, extra) }
    public init() { self.init(Base(), Extra()) }

    public init(from decoder: any Decoder) throws {
        self.init(try Base(from: decoder), try Extra(from: decoder))
    }

    public func encode(to encoder: any Encoder) throws {
        try self.base.encode(to: encoder)
        try self.extra.encode(to: encoder)
    }

    public subscript<T>(dynamicMember path: KeyPath<Base, T>) -> T { self.base[keyPath: path] }
    public subscript<T>(dynamicMember path: KeyPath<Extra, T>) -> T { self.extra[keyPath: path] }
}
