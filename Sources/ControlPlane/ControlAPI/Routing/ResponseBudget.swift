import JSON

/// Limits a list in a response by the size of its JSON.
///
/// A count cannot limit a list of items, because the JSON of one item can take megabytes.
public struct ResponseBudget {
    private var remainingBytes: Int
    /// Whether an element was left out.
    public private(set) var isExceeded = false

    public init(bytes: Int) { self.remainingBytes = bytes }

    /// Returns the leading elements, up to and including the one that uses up the budget.
    ///
    /// A list therefore always has its first element, so that paging makes progress.
    public mutating func take<Element: ControlAPIMessage>(_ elements: some Sequence<Element>)
        -> [Element]
    {
        var taken: [Element] = []
        for element in elements {
            guard self.remainingBytes > 0 else {
                self.isExceeded = true
                break
            }
            self.remainingBytes -= JSONValue(encoding: element).serialized().count + 1
            taken.append(element)
        }
        return taken
    }
}
