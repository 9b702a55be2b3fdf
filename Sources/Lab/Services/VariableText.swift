import CommandKit
public import Topology

/// Names of environment variables, and `${NAME}` references to them.
public enum VariableText {
    /// The kernel starts no program with a longer variable.
    private static let valueBytesMax = 128 << 10

    /// Whether a shell accepts the name.
    public static func isName(_ name: String) -> Bool {
        name.first?.isNumber == false && name.utf8.count <= 128
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    }

    /// Whether a variable of this name would replace one that Atoll sets.
    public static func isReserved(_ name: String) -> Bool {
        ["PORT", "PATH"].contains(name) || name.hasPrefix("AWS_") || name.hasPrefix("ATOLL_")
    }

    /// Replaces each `${NAME}` that has a value, in one pass, and keeps all other text.
    public static func expand(_ text: String, value: (String) -> String?) -> String {
        let parts = text.split(separator: "$", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(into: String(parts[0])) { result, part in
            guard part.first == "{", let end = part.firstIndex(of: "}"),
                let value = value(String(part[..<end].dropFirst()))
            else { return result += "$" + part }
            result += value + part[end...].dropFirst()
        }
    }

    /// Expands variables that may refer to each other, and returns the names that have no value.
    ///
    /// A variable that refers to itself, directly or through others, gets the value from `outer`.
    static func expandAll(_ variables: [String: String], outer: (String) -> String?)
        throws(ClusterError) -> (values: [String: String], unset: [String])
    {
        let references = variables.mapValues { text in
            var names: Set<String> = []
            _ = self.expand(text) {
                names.insert($0)
                return nil
            }
            return names
        }
        let reachable = references.mapValues { direct in
            var (found, pending) = (direct, Array(direct))
            while let name = pending.popLast() {
                pending += (references[name] ?? []).filter { found.insert($0).inserted }
            }
            return found
        }
        var (values, unset) = ([String: String](), Set<String>())
        // A variable reaches more names than any that it depends on outside its own cycle.
        let rank = { (name: String) in (reachable[name] ?? []).union([name]).count }
        for (name, text) in variables.sorted(by: { rank($0.key) < rank($1.key) }) {
            var size = text.utf8.count
            values[name] = self.expand(text) { other in
                let isCycle = reachable[other]?.contains(name) == true
                let value = (isCycle ? nil : values[other]) ?? outer(other)
                if value == nil, self.isName(other) { unset.insert(other) }
                size += value?.utf8.count ?? 0
                return size > self.valueBytesMax ? nil : value
            }
            guard size <= self.valueBytesMax else {
                throw ClusterError(
                    "the variable \(name) expands to more than 128 KiB",
                    hint: "Pass large values in a file."
                )
            }
        }
        return (values, unset.sorted())
    }

    /// Returns `AWS_ENDPOINT_URL_SECRETS_MANAGER` for `secrets-manager`.
    public static func endpointName(of service: String) -> String {
        "AWS_ENDPOINT_URL_" + String(service.uppercased().map { $0 == "-" ? "_" : $0 })
    }

    /// Returns `ATOLL_API_US_EAST_1_URL` for `api` and `us-east-1`.
    public static func urlName(_ words: String...) -> String {
        let name = (["atoll"] + words + ["url"]).joined(separator: "_").uppercased()
        return String(name.map { $0 == "-" ? "_" : $0 })
    }
}

extension ClientEnvironment {
    public func merging(_ variables: [String: String]) -> ClientEnvironment {
        variables.reduce(self) { $0.settingVariables([$1.key: $1.value]) }
    }
}
