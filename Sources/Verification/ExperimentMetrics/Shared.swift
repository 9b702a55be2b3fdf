/// An immutable value on the heap, which keeps the elements of a large array small.
///
/// Many elements can refer to one instance, and comparing them is then fast.
final class Shared<Value: Hashable & Sendable>: Hashable, Sendable {
    let value: Value

    init(_ value: Value) { self.value = value }

    static func == (one: Shared, other: Shared) -> Bool {
        one === other || one.value == other.value
    }

    func hash(into hasher: inout Hasher) { hasher.combine(self.value) }
}
