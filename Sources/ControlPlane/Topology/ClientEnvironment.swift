import OperatingSystem

/// The variables that a client's process is started with.
public struct ClientEnvironment: Sendable {
    private var values: [(name: String, value: String)]

    /// This process's environment.
    public static var current: ClientEnvironment {
        var values: [(String, String)] = []
        var next = environ
        while let line = next.pointee {
            let text = String(cString: line)
            if let sign = text.firstIndex(of: "=") {
                values.append((String(text[..<sign]), String(text[text.index(after: sign)...])))
            }
            next += 1
        }
        return ClientEnvironment(values: values)
    }

    public subscript(name: String) -> String? { self.values.last { $0.name == name }?.value }

    public func settingVariables(_ others: KeyValuePairs<String, String>) -> ClientEnvironment {
        var copy = self
        for (name, value) in others {
            copy.values.removeAll { $0.name == name }
            copy.values.append((name, value))
        }
        return copy
    }

    public func removingVariable(_ name: String) -> ClientEnvironment {
        ClientEnvironment(values: self.values.filter { $0.name != name })
    }

    /// Removes the variables for whose name and value `isRemoved` holds.
    func removingVariables(where isRemoved: (String, String) -> Bool) -> ClientEnvironment {
        ClientEnvironment(values: self.values.filter { !isRemoved($0.name, $0.value) })
    }

    /// `NAME=value`.
    public var lines: [String] { self.values.map { "\($0.name)=\($0.value)" } }
}
