public import Topology

/// Names of environment variables, and `${NAME}` references to them.
public enum VariableText {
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
