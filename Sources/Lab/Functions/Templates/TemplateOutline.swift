import Services
import TableTemplates
public import UserText
import YAML

/// Reads the parts of a template that a first experiment for it must name.
public enum TemplateOutline {
    public struct Route: Equatable, Sendable {
        /// The method, or nil for any.
        public var method: String?
        /// The path, with parameters such as `{id}`.
        public var path: String
    }

    /// Returns a valid value, where one is known, for each parameter without a default.
    public static func guessRequiredParameters(at path: String) -> [String: String] {
        var values: [String: String] = [:]
        for entry in (try? StackTemplate.parseDocument(at: path))?["Parameters"]?.entries ?? []
        where entry.value["Default"] == nil && VariableText.isName(entry.key) {
            // Parameters with the same choices, such as two regions, usually must differ.
            let allowed = entry.value["AllowedValues"]?.elements.compactMap(\.text) ?? []
            let other =
                entry.value["Type"]?.text == "Number"
                ? entry.value["MinValue"]?.text ?? "1" : "example"
            values[entry.key] =
                allowed.first { !values.values.contains($0) } ?? allowed.first ?? other
        }
        return values
    }

    /// Lists the HTTP routes that Atoll can serve.
    public static func readRoutes(from path: String, region: String, parameters: [String: String])
        throws(InputError) -> [Route]
    {
        let service = ServiceSettings(name: "api", template: path, region: region)
        guard let settings = service.functions else { return [] }
        let deployment =
            StackDeployment(
                service: service.name,
                path: path,
                region: region,
                parameters: parameters
            )
        let stack = try FunctionTemplateReader(service, settings, region: region)
            .read(deployment, tables: DeployedTables(), addresses: [:])
        return stack.routes.filter { $0.function != nil }.map {
            Route(
                method: $0.method == HTTPRoute.anyMethod ? nil : $0.method,
                path: $0.path == HTTPRoute.defaultPath ? "/" : $0.path
            )
        }
    }
}
