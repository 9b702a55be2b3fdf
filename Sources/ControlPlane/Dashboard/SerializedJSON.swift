import JSON

/// A JSON value that is kept for long and rarely read; as text it takes a fraction of the memory.
struct SerializedJSON: Equatable, Sendable {
    /// Empty for null.
    private var bytes: [UInt8] = []

    var heapBytes: Int { self.bytes.capacity }

    var value: JSONValue {
        get {
            guard !self.bytes.isEmpty else { return .null }
            guard let value = try? JSONValue(parsing: self.bytes) else {
                preconditionFailure("serialized JSON cannot be parsed")
            }
            return value
        }
        set {
            // The copy drops the writer's spare capacity.
            self.bytes =
                newValue == .null ? [] : newValue.serialized().withUnsafeBytes { [UInt8]($0) }
        }
    }

    var elements: [JSONValue] {
        get { self.value.array ?? [] }
        set { self.value = newValue.isEmpty ? .null : .array(newValue) }
    }
}
