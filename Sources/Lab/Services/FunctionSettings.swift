public import Primitives
import ServiceRouting
import Topology
import YAML

/// The keys of a service that consists of Lambda functions.
public struct FunctionSettings: Equatable, Sendable {
    public enum Source: Equatable, Sendable {
        /// A SAM or CloudFormation template, or a `cdk.out` folder.
        case template(String)
        /// One handler or executable, which serves every path.
        case handler(String)
    }

    /// The format version of API Gateway's proxy events.
    public enum Payload: String, CaseIterable, Codable, Sendable {
        case version1 = "1.0"
        case version2 = "2.0"
    }

    /// The variable with the port on which a copy receives stream events.
    public static let invocationPortVariable = "ATOLL_INVOCATION_PORT"

    public var source: Source
    /// The values of the template's parameters that differ between regions, by region.
    public var parameters: [String: [String: String]] = [:]
    /// The logical IDs of the functions that do not run.
    public var skipped: [String] = []
    /// The program that replaces `python3` or `node`.
    public var interpreter: String?
    /// The most processes that one function has in one region.
    public var concurrency = 16
    /// The timeout of a `handler`; the default is Lambda's.
    public var timeout: Nanoseconds = .seconds(3)
    public var payload = Payload.version1
}

extension YAMLConfigReader {
    /// The keys that need `template` or `handler`, with the ones that allow them.
    static var functionKeys: KeyValuePairs<String, [String]> {
        [
            "template-parameters": ["template"], "skip": ["template"], "timeout": ["handler"],
            "payload": ["handler"], "interpreter": ["template", "handler"],
            "concurrency": ["template", "handler"],
        ]
    }

    mutating func readFunctionSettings(_ fields: YAMLFields, regions: [String]) -> FunctionSettings?
    {
        for (key, owners) in Self.functionKeys where !owners.contains(where: { fields[$0] != nil })
        {
            guard let node = fields[key] else { continue }
            self.reportError(
                line: node.line,
                "\(key) needs \(owners.joined(separator: " or ")); remove it"
            )
        }
        let template = self.readString(fields["template"], of: "template", allowed: "a file")
        let handler = self.readString(fields["handler"], of: "handler", allowed: "FILE.FUNCTION")
        guard
            let source = template.map(FunctionSettings.Source.template)
                ?? handler.map({ .handler($0) })
        else { return nil }
        var settings = FunctionSettings(source: source)
        if let node = fields["skip"] {
            settings.skipped =
                self.readNames(node, of: "skip", allowed: "a function's logical ID") { !$0.isEmpty }
        }
        settings.interpreter =
            self.readString(fields["interpreter"], of: "interpreter", allowed: "a program")
        settings.concurrency =
            self.readInteger(fields["concurrency"], of: "concurrency", in: 1...256)
            ?? settings.concurrency
        settings.timeout =
            self.readDuration(fields["timeout"], of: "timeout", max: .seconds(900))
            ?? settings.timeout
        settings.payload =
            self.readEnum(fields["payload"], of: "payload", as: FunctionSettings.Payload.self)
            ?? settings.payload
        if let node = fields["template-parameters"] {
            let key = "template-parameters"
            for entry in self.readFields(node, of: key, known: regions)?.entries ?? [] {
                settings.parameters[entry.key] = self.readVariables(entry.value, of: entry.key)
            }
        }
        return settings
    }
}
