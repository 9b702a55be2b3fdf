/// Stores a large value on the heap, so that the type that holds it is one pointer.
///
/// It has value semantics. Every change allocates, so it suits values that rarely change.
struct HeapBox<Value: Equatable & Sendable>: Equatable, Sendable {
    private final class Storage: Sendable {
        let value: Value

        init(_ value: Value) { self.value = value }
    }

    private var storage: Storage

    init(_ value: Value) { self.storage = Storage(value) }

    var value: Value {
        get { self.storage.value }
        set { self.storage = Storage(newValue) }
    }

    static func == (lhs: Self, rhs: Self) -> Bool { lhs.value == rhs.value }
}
