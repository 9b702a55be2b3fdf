public import Topology
public import YAML

extension YAMLConfigReader {
    /// Reads one name or a list, without repetitions.
    public mutating func readNames(
        _ node: YAMLNode,
        of key: String,
        allowed: String,
        isValid: (String) -> Bool
    ) -> [String] {
        let items = node.text == nil ? node.elements : [node]
        guard (1...64).contains(items.count) else {
            self.reportError(line: node.line, "\(key) must be a list of 1 to 64 names")
            return []
        }
        var names: [String] = []
        for item in items {
            guard let name = item.text, isValid(name) else {
                let found = Self.describeNode(item)
                self.reportError(line: item.line, "\(key) has \(found); expected \(allowed)")
                continue
            }
            if !names.contains(name) { names.append(name) }
        }
        return names
    }
}
