import Primitives
import YAML

extension TopologyReader {
    private static let reservedFunctionsMax = 100

    /// Reads the most simultaneous invocations of each function, by its name or address.
    mutating func readReservedConcurrency(_ node: YAMLNode?) -> [String: Int] {
        let key = "reserved-concurrency"
        guard let node, let entries = self.readEntries(node, of: key, under: " under \(key)") else {
            return [:]
        }
        guard entries.count <= Self.reservedFunctionsMax else {
            self.reportError(
                line: node.line,
                "\(key) names more than \(Self.reservedFunctionsMax) functions"
            )
            return [:]
        }
        var limits: [String: Int] = [:]
        for entry in entries {
            let path = Self.parseLocalAddress(entry.key)?.path
            let isAddress = path.map { $0.count <= 1 || $0.hasPrefix("/2015-03-31/functions/") }
            if isAddress != true, !NameValidator.isValid(entry.key) {
                self.reportError(
                    line: entry.line,
                    "\(Self.quoted(entry.key)) under \(key) is not a function; expected its name, "
                        + "or an address such as http://localhost:9000"
                )
            }
            limits[entry.key] = self.readInteger(entry.value, of: "a concurrency", in: 1...1_000)
        }
        return limits
    }
}
