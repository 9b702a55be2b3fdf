import CommandKit
import Primitives
import Services
import TableTemplates
import UserText
import YAML

/// Reads the routes of REST APIs, HTTP APIs and function URLs into one list.
extension FunctionTemplateReader {
    private static let restTypes = ["AWS::Serverless::Api", "AWS::ApiGateway::RestApi"]
    private static let httpTypes = ["AWS::Serverless::HttpApi", "AWS::ApiGatewayV2::Api"]
    private static let routesMax = 1_000

    func readRoutes() throws(ValueError) {
        // Each API's entry has the settings that all its routes share.
        var apis: [String: HTTPRoute] = [:]
        try self.forEachResource(ofTypes: Self.restTypes + Self.httpTypes) {
            (api) throws(ValueError) in apis[api.id] = try self.readAPI(api)
        }
        // A stage of its own replaces the one that a deployment adds.
        for kind in ["Deployment", "Stage"] {
            let types = ["AWS::ApiGateway::" + kind, "AWS::ApiGatewayV2::" + kind]
            try self.forEachResource(ofTypes: types) { (stage) throws(ValueError) in
                guard let id = try self.localText(of: stage["RestApiId"] ?? stage["ApiId"]),
                    let name = try self.localText(of: stage["StageName"])
                else { return }
                apis[id]?.stage = name
                let variables = self.readStageVariables(in: [
                    stage["StageDescription"]?["Variables"], stage["Variables"],
                    stage["StageVariables"],
                ])
                apis[id]?.stageVariables.merge(variables) { $1 }
            }
        }
        try self.forEachResource(ofTypes: Self.functionTypes) { (function) throws(ValueError) in
            try self.readRouteEvents(of: function, apis: apis)
        }
        try self.readMethods(apis: apis)
        try self.readHTTPAPIRoutes(apis: apis)
        try self.forEachResource(ofTypes: Self.restTypes + Self.httpTypes) {
            (api) throws(ValueError) in try self.readDefinition(of: api, shared: apis[api.id])
        }
        try self.forEachResource(ofTypes: ["AWS::Lambda::Url"]) { (url) throws(ValueError) in
            let function = try self.findFunction(url["TargetFunctionArn"])
            try self.addFunctionURL(function, settings: url.entry.value["Properties"])
        }
        try self.readGlobalFunctionURLs()
        self.handledTypes.insert("AWS::Lambda::Permission")
    }

    /// Reads the URL that `Globals` gives every function; other routes keep the service's address.
    private func readGlobalFunctionURLs() throws(ValueError) {
        let (key, hasRoutes) = ("FunctionUrlConfig", !self.stack.routes.isEmpty)
        try self.forEachResource(ofTypes: [Self.functionTypes[0]]) {
            (function) throws(ValueError) in
            guard function[key] == nil, !self.settings.skipped.contains(function.id),
                let settings = try self.evaluate(self.global(key, of: "Function"))
            else { return }
            guard !hasRoutes else { return self.omit("the function URLs of Globals") }
            try self.addFunctionURL(function.id, settings: settings)
        }
    }

    /// Returns nil for a WebSocket API; `api` is nil for the API that SAM adds by itself.
    private func readAPI(_ api: Resource?, isREST: Bool = false) throws(ValueError) -> HTTPRoute? {
        let isREST = api.map { Self.restTypes.contains($0.type) } ?? isREST
        let isSAM = api?.type.hasPrefix("AWS::Serverless::") ?? true
        func property(_ key: String) -> YAMLNode? {
            api?[key] ?? (isSAM ? self.global(key, of: isREST ? "Api" : "HttpApi") : nil)
        }
        if let api {
            self.define(api.id, as: api.id)
            self.define(api.id + ".RootResourceId", as: "/")
            guard try self.text(of: api["ProtocolType"]) != "WEBSOCKET" else {
                self.omit("the WebSocket API \(api.id)")
                return nil
            }
        }
        try self.omitAuthorization(property("Auth"))
        if property("Cors") ?? property("CorsConfiguration") != nil { self.omit("CORS settings") }
        var route = HTTPRoute(api: isREST ? .rest : .http, method: "", path: "")
        route.payload = isREST ? .version1 : .version2
        route.stage =
            try self.localText(of: property("StageName")) ?? (isREST ? "Prod" : "$default")
        let key = isREST ? "Variables" : "StageVariables"
        let shared = isSAM ? self.global(key, of: isREST ? "Api" : "HttpApi") : nil
        route.stageVariables = self.readStageVariables(in: Self.merging(shared, with: api?[key]))
        if isREST { route.binaryMediaTypes = try self.readBinaryMediaTypes(of: api, isSAM: isSAM) }
        return route
    }

    /// Merges mappings of variables, and omits each one whose value is not known.
    private func readStageVariables(in mappings: [YAMLNode?]) -> [String: String] {
        var variables: [String: String] = [:]
        for entry in mappings.flatMap({ (try? self.evaluate($0))?.entries ?? [] }) {
            do { variables[entry.key] = try self.text(of: entry.value) } catch {
                variables[entry.key] = nil
                self.omit("the stage variable \(entry.key)")
            }
        }
        return variables
    }

    private func readBinaryMediaTypes(of api: Resource?, isSAM: Bool) throws(ValueError) -> [String]
    {
        let key = "BinaryMediaTypes"
        var nodes: [YAMLNode] = []
        for list in Self.merging(isSAM ? self.global(key, of: "Api") : nil, with: api?[key]) {
            nodes += try self.evaluate(list)?.elements ?? []
        }
        // SAM replaces the list in a DefinitionBody with its own.
        if let api, nodes.isEmpty || api["DefinitionBody"] == nil {
            let list = try self.loadDefinition(of: api)?["x-amazon-apigateway-binary-media-types"]
            nodes += try self.evaluate(list)?.elements ?? []
        }
        return try nodes.map { (node) throws(ValueError) in
            try (self.text(of: node) ?? "").split(separator: "~1").joined(separator: "/")
        }
    }

    private func omitAuthorization(_ node: YAMLNode?) throws(ValueError) {
        guard let auth = try self.evaluate(node) else { return }
        let names =
            (auth["Authorizers"]?.entries.map(\.key) ?? [])
            + [auth["Authorizer"], auth["DefaultAuthorizer"]].compactMap { $0?.text }
        for name in names where name != "NONE" { self.omit("the authorizer \(name)") }
        if auth["ApiKeyRequired"]?.text == "true" { self.omit("API keys") }
        if auth["ResourcePolicy"] != nil { self.omit("the API's resource policy") }
    }

    private func addRoute(_ route: HTTPRoute, at node: YAMLNode) throws(ValueError) {
        var route = route
        route.method = route.method.uppercased()
        if !route.path.hasPrefix("/"), route.path != HTTPRoute.defaultPath {
            route.path = "/" + route.path
        }
        let shape = [route.method] + PathPattern(route.path).shape
        if let other = self.routeIndices[shape] {
            guard let first = self.stack.routes[other].function else {
                return self.stack.routes[other] = route
            }
            guard let second = route.function, first != second else { return }
            throw self.makeError(
                at: node,
                "\(first) and \(second) both serve \(route.key), and a service has one address",
                hint: "Leave one out with the key skip: [\(second)]"
            )
        }
        guard self.stack.routes.count < Self.routesMax else {
            throw self.makeError(at: node, "there are more than \(Self.routesMax) routes")
        }
        self.routeIndices[shape] = self.stack.routes.count
        self.stack.routes.append(route)
    }

    private func addFunctionURL(_ function: String?, settings: YAMLNode?) throws(ValueError) {
        guard let settings else { return }
        if try self.text(of: settings["AuthType"]) == "AWS_IAM" {
            self.omit("the authorizer AWS_IAM")
        }
        var route = HTTPRoute(api: .functionURL, method: "ANY", path: HTTPRoute.defaultPath)
        route.function = function
        route.payload = .version2
        try self.addRoute(route, at: settings)
    }

    /// Applies the settings of a Lambda proxy integration, from any of their three spellings.
    private func applyIntegration(payload: YAMLNode?, timeout: YAMLNode?, to route: inout HTTPRoute)
        throws(ValueError)
    {
        if let node = payload, let text = try self.text(of: node) {
            guard let version = FunctionSettings.Payload(rawValue: text) else {
                throw self.makeError(at: node, "the payload version is '\(text)'; use 1.0 or 2.0")
            }
            route.payload = version
        }
        route.timeout = try self.integer(of: timeout, named: "the timeout", in: 50...900_000).map {
            .milliseconds(UInt64($0))
        }
    }

    // MARK: SAM

    private func readRouteEvents(of function: Resource, apis: [String: HTTPRoute])
        throws(ValueError)
    {
        let id = self.settings.skipped.contains(function.id) ? nil : function.id
        try self.addFunctionURL(id, settings: self.evaluate(function["FunctionUrlConfig"]))
        for event in try self.evaluate(function["Events"])?.entries ?? [] {
            let type = event.value["Type"]?.text
            guard type == "Api" || type == "HttpApi" else { continue }
            let properties = try self.evaluate(event.value["Properties"])
            let api = try self.localText(of: properties?["RestApiId"] ?? properties?["ApiId"])
            var shared = apis[api ?? ""]
            if shared == nil {
                shared = try self.readAPI(nil, isREST: type == "Api")
                let implicit = type == "Api" ? "ServerlessRestApi" : "ServerlessHttpApi"
                self.define(implicit, as: implicit)
            }
            guard var route = shared else { continue }
            route.function = id
            route.method = try self.text(of: properties?["Method"]) ?? HTTPRoute.anyMethod
            route.path = try self.text(of: properties?["Path"]) ?? HTTPRoute.defaultPath
            try self.applyIntegration(
                payload: properties?["PayloadFormatVersion"],
                timeout: properties?["TimeoutInMillis"],
                to: &route
            )
            route.authorizer = self.readAuthorizer(
                ofEvent: properties?["Auth"],
                api: self.resources.first { $0.id == api && $0.index == function.index },
                isREST: type == "Api"
            )
            try self.omitAuthorization(properties?["Auth"])
            if properties?["RequestModel"] != nil { self.omit("request validation") }
            try self.addRoute(route, at: event.value)
        }
    }

    // MARK: CloudFormation

    private func readMethods(apis: [String: HTTPRoute]) throws(ValueError) {
        // A resource's value is its whole path. Its parent can follow it in the file.
        var defined: Set<String> = []
        var count = -1
        while defined.count > count {
            count = defined.count
            try self.forEachResource(ofTypes: ["AWS::ApiGateway::Resource"]) {
                (resource) throws(ValueError) in
                let key = "\(resource.index) \(resource.id)"
                guard !defined.contains(key),
                    let parent = try self.localText(of: resource["ParentId"]),
                    let part = try self.text(of: resource["PathPart"])
                else { return }
                defined.insert(key)
                for name in [resource.id, resource.id + ".ResourceId"] {
                    self.define(name, as: (parent == "/" ? "" : parent) + "/" + part)
                }
            }
        }
        try self.forEachResource(ofTypes: ["AWS::ApiGateway::Method"]) {
            (method) throws(ValueError) in
            guard let path = try self.localText(of: method["ResourceId"]),
                var route = try apis[self.localText(of: method["RestApiId"]) ?? ""]
            else { return self.omit("the method \(method.id) of an API in another stack") }
            route.path = path
            route.method = try self.text(of: method["HttpMethod"]) ?? HTTPRoute.anyMethod
            route.authorizer = self.readAuthorizer(of: method)
            try self.omitAuthorization(of: method)
            let integration = try self.evaluate(method["Integration"])
            try self.applyIntegration(
                payload: nil,
                timeout: integration?["TimeoutInMillis"],
                to: &route
            )
            try self.addRoute(
                route,
                type: integration?["Type"],
                uri: integration?["Uri"],
                at: method.entry.value
            )
        }
    }

    private func readHTTPAPIRoutes(apis: [String: HTTPRoute]) throws(ValueError) {
        var integrations: [String: Resource] = [:]
        try self.forEachResource(ofTypes: ["AWS::ApiGatewayV2::Integration"]) {
            let key = "\($0.index)-\($0.id)"
            integrations["integrations/" + key] = $0
            self.define($0.id, as: key)
        }
        try self.forEachResource(ofTypes: ["AWS::ApiGatewayV2::Route"]) {
            (resource) throws(ValueError) in
            guard var route = try apis[self.localText(of: resource["ApiId"]) ?? ""] else {
                return self.omit("the route \(resource.id)")
            }
            route.setKey(try self.text(of: resource["RouteKey"]) ?? HTTPRoute.defaultPath)
            route.authorizer = self.readAuthorizer(of: resource)
            try self.omitAuthorization(of: resource)
            let integration = try integrations[self.localText(of: resource["Target"]) ?? ""]
            try self.applyIntegration(
                payload: integration?["PayloadFormatVersion"],
                timeout: integration?["TimeoutInMillis"],
                to: &route
            )
            try self.addRoute(
                route,
                type: integration?["IntegrationType"],
                uri: integration?["IntegrationUri"],
                at: resource.entry.value
            )
        }
    }

    private func omitAuthorization(of route: Resource) throws(ValueError) {
        if let type = try self.text(of: route["AuthorizationType"]), type != "NONE" {
            self.omit("the authorizer \(type)")
        }
        if try self.text(of: route["ApiKeyRequired"]) == "true" { self.omit("API keys") }
        if route["RequestValidatorId"] != nil { self.omit("request validation") }
    }

    /// Adds a route whose integration runs only if it is a proxy to one of the functions.
    private func addRoute(_ route: HTTPRoute, type: YAMLNode?, uri: YAMLNode?, at node: YAMLNode)
        throws(ValueError)
    {
        var route = route
        let type = try self.text(of: type)?.uppercased() ?? "missing"
        route.function = type == "AWS_PROXY" ? try self.findFunction(uri) : nil
        if route.function == nil {
            let part = type == "AWS" ? "mapping templates" : "\(type) integration"
            self.omit("the \(part) of \(route.key)")
        }
        try self.addRoute(route, at: node)
    }

    // MARK: OpenAPI

    private func readDefinition(of api: Resource, shared: HTTPRoute?) throws(ValueError) {
        guard let shared else { return }
        if let target = api["Target"] {
            var route = shared
            route.setKey(try self.text(of: api["RouteKey"]) ?? HTTPRoute.defaultPath)
            route.function = try self.findFunction(target)
            try self.addRoute(route, at: target)
        }
        let definition = try self.loadDefinition(of: api)
        for path in definition?["paths"]?.entries ?? [] {
            for operation in try self.evaluate(path.value)?.entries ?? [] {
                // SAM wraps the operations of a function that has a condition in Fn::If.
                let settings = try self.evaluate(operation.value)
                guard
                    let integration = try self.evaluate(
                        settings?["x-amazon-apigateway-integration"]
                    )
                else { continue }
                var route = shared
                route.path = path.key == "/$default" ? HTTPRoute.defaultPath : path.key
                route.method =
                    operation.key == "x-amazon-apigateway-any-method"
                    ? HTTPRoute.anyMethod : operation.key.uppercased()
                let security = settings?["security"] ?? definition?["security"]
                if security == nil, api.type.hasPrefix("AWS::Serverless::") {
                    route.authorizer =
                        self.readAuthorizer(ofEvent: nil, api: api, isREST: route.api == .rest)
                }
                for scheme in security?.elements.flatMap(\.entries) ?? [] where scheme.key != "NONE"
                {
                    route.authorizer =
                        self.readAuthorizer(scheme, in: definition) ?? route.authorizer
                        ?? self.readAuthorizer(
                            named: scheme.key,
                            ofSAM: api,
                            isREST: route.api == .rest
                        )
                    self.omit("the authorizer \(scheme.key)")
                }
                try self.applyIntegration(
                    payload: integration["payloadFormatVersion"],
                    timeout: integration["timeoutInMillis"],
                    to: &route
                )
                try self.addRoute(
                    route,
                    type: integration["type"],
                    uri: integration["uri"],
                    at: integration
                )
            }
        }
    }

    private func loadDefinition(of api: Resource) throws(ValueError) -> YAMLNode? {
        let body = api["DefinitionBody"] ?? api["Body"]
        let include = body?["Fn::Transform"]?["Parameters"]?["Location"]
        guard let location = include ?? api["DefinitionUri"] ?? api["BodyS3Location"] else {
            return try self.evaluate(body)
        }
        guard let path = try? self.text(of: location), !path.hasPrefix("s3://") else {
            self.omit("the OpenAPI definition of \(api.id) in S3")
            return nil
        }
        do { return try StackTemplate.parseDocument(at: self.localPath(path)) } catch {
            throw self.makeError(at: location, error.description, hint: error.hint)
        }
    }
}

extension HTTPRoute {
    /// Sets the method and the path from `GET /orders` or `$default`.
    fileprivate mutating func setKey(_ key: String) {
        let words = key.split(separator: " ", maxSplits: 1).map(String.init)
        self.method = words.count == 2 ? words[0] : Self.anyMethod
        self.path = words.last ?? Self.defaultPath
    }
}
