import DataModel

/// Finds the values that an expression's paths lead to in one item.
///
/// A few paths walk over the item. Many paths in a large item share an ``ItemIndex``, so that their
/// cost is not the product of both sizes.
struct PathResolver {
    /// The number of path elements up to which walking is faster than indexing.
    static let walksMax = 16
    /// The item length up to which one walk is as fast as one lookup in an index.
    private static let walkedBytesMax = 256

    private let paths: DocumentPathTable
    private let item: Item?
    private let index: ItemIndex?

    /// A nil item has no attributes.
    @inline(__always)
    init(_ paths: DocumentPathTable, in item: Item?) {
        self.paths = paths
        self.item = item
        if paths.elements.count > Self.walksMax, let item, item.bytes.count > Self.walkedBytesMax {
            self.index = ItemIndex(item)
        } else {
            self.index = nil
        }
    }

    func value(at path: PathReference) -> PackedValue? {
        let name = self.paths.rootAttribute(of: path)
        let attribute: PackedValue? =
            if let index { index.attribute(named: name) } else { self.item?[name] }
        guard var value = attribute else { return nil }
        for element in self.paths[path].dropFirst() {
            guard let next = self.child(element, of: value) else { return nil }
            value = next
        }
        return value
    }

    /// Returns an entry or element of `parent`, which must lie in the item.
    func child(_ element: PathElement, of parent: PackedValue) -> PackedValue? {
        switch element {
        case .name(let name):
            if let index { index.entry(named: name, of: parent) } else { parent[name] }
        case .index(let position):
            if let index { index.element(at: position, of: parent) } else { parent[position] }
        }
    }
}
