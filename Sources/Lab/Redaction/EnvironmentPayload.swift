import JSON
import OperatingSystem
public import Topology

/// Passes a value to a child process in its environment, which only its owner can read.
///
/// A file would outlive a killed run, and other users can read a command line.
public struct EnvironmentPayload<Value: Codable>: Sendable {
    private let prefix: String

    /// The kernel limits one variable to 128 KiB, and a Unicode scalar has at most 4 bytes.
    private static var scalarsPerVariable: Int { 30_000 }

    /// Uses the variables `PREFIX_0`, `PREFIX_1` and so on.
    public init(prefix: String) { self.prefix = prefix }

    public func add(_ value: Value, to environment: ClientEnvironment) -> ClientEnvironment {
        let text = String(decoding: JSONValue(encoding: value).serialized(), as: UTF8.self)
        var (rest, environment, number) = (text.unicodeScalars[...], environment, 0)
        while !rest.isEmpty {
            let part = String(String.UnicodeScalarView(rest.prefix(Self.scalarsPerVariable)))
            environment = environment.settingVariables(["\(self.prefix)_\(number)": part])
            (rest, number) = (rest.dropFirst(Self.scalarsPerVariable), number + 1)
        }
        return environment
    }

    /// Reads the value and removes its variables, so that no descendant inherits them.
    public func take() -> Value? {
        var (bytes, number) = ([UInt8](), 0)
        while let part = getenv("\(self.prefix)_\(number)") {
            bytes += String(cString: part).utf8
            unsetenv("\(self.prefix)_\(number)")
            number += 1
        }
        return try? JSONValue(parsing: bytes).decoded()
    }
}
