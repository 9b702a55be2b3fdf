extension JSONValue {
    /// The elements of a member that is an array; none where there is no such member.
    public func arrayMember(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }

    /// Returns the strings in an array member.
    public func stringArrayMember(_ name: String) -> [String] {
        self.arrayMember(name).compactMap(\.string)
    }

    /// Returns a counter member, or zero if it is absent.
    public func uint64Member(_ name: String) -> UInt64 { self[name]?.uint64 ?? 0 }
}
