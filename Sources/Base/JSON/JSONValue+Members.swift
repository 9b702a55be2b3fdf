extension JSONValue {
    /// The elements of a member that is an array; none where there is no such member.
    public func list(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }

    /// The texts among them.
    public func texts(_ name: String) -> [String] { self.list(name).compactMap(\.string) }

    /// A member that nodes leave out while it is zero.
    public func count(_ name: String) -> UInt64 { self[name]?.uint64 ?? 0 }
}
