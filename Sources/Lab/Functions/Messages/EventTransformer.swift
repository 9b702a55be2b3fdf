import JSON
import Journeys

/// The `Input`, `InputPath` or `InputTransformer` with which a target replaces its event.
struct EventTransformer: Sendable {
    private static let wholeEventName = "aws.events.event.json"

    var template: String
    /// The place of each variable's value in the event.
    var paths: [String: JSONPath] = [:]

    /// The first of AWS's reserved variables in the template that has no value here.
    var unknownVariable: String? {
        self.template.split(separator: "<", omittingEmptySubsequences: false).dropFirst()
            .map { String($0.prefix { $0 != ">" }) }
            .first { $0.hasPrefix("aws.") && $0 != Self.wholeEventName }
    }

    /// The member `InputTransformer` of a `PutTargets` entry.
    var json: JSONValue {
        let map = JSONValue.object(self.paths.map { .init($0, .string($1.source)) })
        return ["InputPathsMap": map, "InputTemplate": .string(self.template)]
    }

    /// Whether an emulator that only replaces text always gets JSON from the template.
    ///
    /// EventBridge adds quotes around a string, where moto fails the sender's `PutEvents`.
    var worksAsText: Bool {
        let text = self.render { path, isQuoted in
            isQuoted ? "" : ["$", "$.detail"].contains(path.source) ? "{}" : "?"
        }
        return (try? JSONValue(parsing: Array(text.utf8))) != nil
    }

    func apply(to event: JSONValue) -> JSONValue {
        let text = self.render { path, isQuoted in
            let value = path.value(in: event)
            guard isQuoted else { return (value ?? .null).compactText }
            let plain = value?.string ?? value?.compactText.filter { $0 != "\"" } ?? ""
            return String(JSONValue.string(plain).compactText.dropFirst().dropLast())
        }
        return (try? JSONValue(parsing: Array(text.utf8))) ?? .string(text)
    }

    private func render(_ replace: (JSONPath, _ isQuoted: Bool) -> String) -> String {
        var paths = self.paths
        paths[Self.wholeEventName] = JSONPath("$")
        var (text, rest, isQuoted) = ("", self.template[...], false)
        while let character = rest.popFirst() {
            if character == "<",
                let (name, path) = paths.first(where: { rest.hasPrefix($0.key + ">") })
            {
                text += replace(path, isQuoted)
                rest = rest.dropFirst(name.count + 1)
                continue
            }
            text.append(character)
            if character == "\"" { isQuoted.toggle() }
            if character == "\\", let escaped = rest.popFirst() { text.append(escaped) }
        }
        return text
    }
}
