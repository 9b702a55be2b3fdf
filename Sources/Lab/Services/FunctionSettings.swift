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

    /// The queue, topic or event bus whose messages a `handler` receives instead of HTTP calls.
    public struct EventSource: Equatable, Sendable {
        public enum Kind: String, CaseIterable, Sendable { case queue, topic, bus }

        public var kind: Kind
        public var name: String

        /// The name under `provides` that the source needs.
        var provider: String {
            switch self.kind {
            case .queue: "sqs"
            case .topic: "sns"
            case .bus: "events"
            }
        }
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
    public var eventSource: EventSource?
}

extension YAMLConfigReader {
    /// The keys that need `template` or `handler`, with the ones that allow them.
    static var functionKeys: KeyValuePairs<String, [String]> {
        [
            "template-parameters": ["template"], "skip": ["template"], "timeout": ["handler"],
            "payload": ["handler"], "interpreter": ["template", "handler"],
            "concurrency": ["template", "handler"], "event-source": ["handler"],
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
                settings.parameters[entry.key] = self.readVariables(
                    entry.value,
                    of: entry.key,
                    allowsAddresses: true
                )
            }
        }
        settings.eventSource = fields["event-source"].flatMap { self.readEventSource($0) }
        return settings
    }

    private mutating func readEventSource(_ node: YAMLNode) -> FunctionSettings.EventSource? {
        guard node.entries.count == 1,
            let kind = FunctionSettings.EventSource.Kind(rawValue: node.entries[0].key),
            let name = node.entries[0].value.text, (1...256).contains(name.utf8.count),
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber) || "-_.".contains($0) })
        else {
            self.reportError(
                line: node.line,
                "event-source must name one queue, topic or bus, such as {queue: orders}"
            )
            return nil
        }
        return FunctionSettings.EventSource(kind: kind, name: name)
    }

    /// Reports an `event-source` for which a region has no emulator.
    mutating func checkEventSource(
        of service: ServiceSettings,
        among services: [ServiceSettings],
        line: Int
    ) {
        guard let name = service.functions?.eventSource?.provider else { return }
        let variables = AWSServiceNames.variables(for: name)
        let served = services.filter {
            $0.provides.contains {
                AWSServiceNames.variables(for: $0).contains(where: variables.contains)
            }
        }.flatMap(\.regions)
        guard let region = service.regions.first(where: { !served.contains($0) }) else { return }
        self.reportError(
            line: line,
            "nothing provides \(name) in \(region) for the event-source of \(service.name); add a "
                + "service such as aws: {command: moto_server -p $PORT, provides: [\(name)]}"
        )
    }
}
