import TableTemplates
import UserText
import YAML

/// Reads the routes in an API's OpenAPI definition.
///
/// Only `security` and API Gateway's extensions are settings. The rest describes the API.
extension FunctionTemplateReader {
    private static let extensionPrefix = "x-amazon-apigateway-"

    func readDefinition(of api: Resource, shared: HTTPRoute?) throws(ValueError) {
        guard let shared else { return }
        if let target = api["Target"] {
            var route = shared
            route.setKey(try self.text(of: api["RouteKey"]) ?? HTTPRoute.defaultPath)
            route.function = try self.findFunction(target)
            try self.addRoute(route, at: target)
        }
        guard let definition = try self.loadDefinition(of: api) else { return }
        // The API's own list may have replaced this one.
        definition[Self.extensionPrefix + "binary-media-types"]?.dismiss()
        self.useExtensions(in: definition, of: api)
        for path in try self.evaluate(definition["paths"])?.entries ?? [] {
            for operation in try self.evaluate(path.value)?.entries ?? [] {
                // SAM wraps the operations of a function that has a condition in Fn::If.
                guard let settings = try self.evaluate(operation.value) else { continue }
                var route = shared
                route.path = path.key == "/$default" ? HTTPRoute.defaultPath : path.key
                route.method =
                    operation.key == Self.extensionPrefix + "any-method"
                    ? HTTPRoute.anyMethod : operation.key.uppercased()
                try self.addOperation(settings, as: route, in: definition, of: api)
            }
        }
    }

    private func addOperation(
        _ operation: TemplateValue,
        as route: HTTPRoute,
        in definition: TemplateValue,
        of api: Resource
    ) throws(ValueError) {
        guard let integration = try self.evaluate(operation[Self.extensionPrefix + "integration"])
        else { return }
        var route = route
        let isREST = route.api == .rest
        let security = operation["security"] ?? definition["security"]
        if security == nil, api.isSAM {
            route.authorizer = self.readAuthorizer(ofEvent: nil, api: api, isREST: isREST)
        }
        let schemes = (security?.elements ?? []).flatMap(\.entries).filter { $0.key != "NONE" }
        for scheme in schemes {
            route.authorizer =
                self.readAuthorizer(scheme, in: definition) ?? route.authorizer
                ?? self.readAuthorizer(named: scheme.key, ofSAM: api, isREST: isREST)
        }
        try self.applyIntegration(
            payload: integration["payloadFormatVersion"],
            timeout: integration["timeoutInMillis"],
            to: &route
        )
        let (type, uri) = (integration["type"], integration["uri"])
        guard try self.addRoute(route, type: type, uri: uri, at: integration) else { return }
        self.useExtensions(in: operation, of: api)
        guard let security, let scheme = schemes.first else { return }
        security.reject(because: Self.describeAuthorizer(scheme.key))
        self.use(security, key: "security", of: api)
    }

    private func useExtensions(in parent: TemplateValue, of api: Resource) {
        for entry in parent.entries where entry.key.hasPrefix(Self.extensionPrefix) {
            self.use(entry.value, key: entry.key, of: api)
        }
    }

    private func use(_ value: TemplateValue, key: String, of api: Resource) {
        var part = StackTemplate.AuditedPart(
            value,
            type: HarmlessSettings.openAPIType,
            name: api.id
        )
        (part.path, part.file) = ([key], api.definition?.file)
        self.usedParts.append((api.index, part))
    }

    func loadDefinition(of api: Resource) throws(ValueError) -> TemplateValue? {
        if let known = api.definition { return known.value }
        let body = api["DefinitionBody"] ?? api["Body"]
        let external = api["DefinitionUri"] ?? api["BodyS3Location"]
        let include = body?["Fn::Transform"]?["Parameters"]?["Location"]
        for value in [body, external] { value?.dismiss() }
        guard let location = include ?? external else {
            api.definition = (try self.evaluate(body), nil)
            return api.definition?.value
        }
        guard let path = try? self.text(of: location), !path.hasPrefix("s3://") else {
            (external ?? body)?.reject(because: "Atoll cannot read an OpenAPI definition in S3")
            api.definition = (nil, nil)
            return nil
        }
        let root: YAMLNode
        do { root = try StackTemplate.parseDocument(at: self.localPath(path)) } catch {
            throw self.makeError(at: location, error.description, hint: error.hint)
        }
        api.definition = (TemplateValue(root), path)
        return api.definition?.value
    }
}
