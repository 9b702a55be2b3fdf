import CommandKit
import Primitives
import Services
import TableTemplates
import UserText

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
            try self.addFunctionURL(function, settings: url.properties)
            if function == nil { url.value.dismiss() }
        }
        try self.readGlobalFunctionURLs()
    }

    /// Reads the URL that `Globals` gives every function; other routes keep the service's address.
    private func readGlobalFunctionURLs() throws(ValueError) {
        let (key, hasRoutes) = ("FunctionUrlConfig", !self.stack.routes.isEmpty)
        try self.forEachResource(ofTypes: [Self.functionTypes[0]]) {
            (function) throws(ValueError) in
            let shared = self.global(key, of: "Function")
            shared?.markOverridden()
            guard function[key] == nil, !self.isSkipped(function),
                let settings = try self.evaluate(shared)
            else { return }
            guard !hasRoutes else {
                shared?.dismiss()
                return self.omit("the function URLs of Globals")
            }
            try self.addFunctionURL(function.id, settings: settings)
        }
    }

    /// Returns nil for a WebSocket API; `api` is nil for the API that SAM adds by itself.
    private func readAPI(_ api: Resource?, isREST: Bool = false) throws(ValueError) -> HTTPRoute? {
        let isREST = api.map { Self.restTypes.contains($0.type) } ?? isREST
        let (isSAM, kind) = (api?.isSAM ?? true, isREST ? "Api" : "HttpApi")
        func global(_ key: String) -> TemplateValue? { isSAM ? self.global(key, of: kind) : nil }
        if isSAM { self.useGlobals(of: kind) }
        if let api {
            self.define(api.id, as: api.id)
            self.define(api.id + ".RootResourceId", as: "/")
            guard try self.text(of: api["ProtocolType"]) != "WEBSOCKET" else {
                self.omit("the WebSocket API \(api.id)")
                api.value.dismiss()
                return nil
            }
        }
        for auth in [api?["Auth"], global("Auth")] { try self.rejectAuthorization(auth) }
        var route = HTTPRoute(api: isREST ? .rest : .http, method: "", path: "")
        route.payload = isREST ? .version1 : .version2
        let stage = Self.choose(api?["StageName"], over: global("StageName"))
        route.stage = try self.localText(of: stage) ?? (isREST ? "Prod" : "$default")
        let key = isREST ? "Variables" : "StageVariables"
        let variables = Self.merging(global(key), with: api?[key])
        route.stageVariables = self.readStageVariables(in: variables)
        if isREST { route.binaryMediaTypes = try self.readBinaryMediaTypes(of: api, isSAM: isSAM) }
        return route
    }

    /// Merges mappings of variables, and omits each one whose value is not known.
    private func readStageVariables(in mappings: [TemplateValue?]) -> [String: String] {
        var variables: [String: String] = [:]
        for entry in mappings.flatMap({ (try? self.evaluate($0))?.entries ?? [] }) {
            variables[entry.key] = try? self.text(of: entry.value)
        }
        return variables
    }

    private func readBinaryMediaTypes(of api: Resource?, isSAM: Bool) throws(ValueError) -> [String]
    {
        let key = "BinaryMediaTypes"
        var nodes: [TemplateValue] = []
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

    func addRoute(_ route: HTTPRoute, at node: TemplateValue) throws(ValueError) {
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

    private func addFunctionURL(_ function: String?, settings: TemplateValue?) throws(ValueError) {
        guard let settings else { return }
        try self.rejectAuthorization(ofRoute: settings)
        var route = HTTPRoute(api: .functionURL, method: "ANY", path: HTTPRoute.defaultPath)
        route.function = function
        route.payload = .version2
        try self.addRoute(route, at: settings)
    }

    /// Applies the settings of a Lambda proxy integration, from any of their three spellings.
    func applyIntegration(
        payload: TemplateValue?,
        timeout: TemplateValue?,
        to route: inout HTTPRoute
    )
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
        let id = self.isSkipped(function) ? nil : function.id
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
            try self.rejectAuthorization(properties?["Auth"])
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
            else {
                method.value.dismiss()
                return self.omit("the method \(method.id) of an API in another stack")
            }
            route.path = path
            route.method = try self.text(of: method["HttpMethod"]) ?? HTTPRoute.anyMethod
            route.authorizer = self.readAuthorizer(of: method)
            try self.rejectAuthorization(ofRoute: method.properties)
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
                at: method.value
            )
        }
    }

    private func readHTTPAPIRoutes(apis: [String: HTTPRoute]) throws(ValueError) {
        var integrations: [String: Resource] = [:]
        try self.forEachResource(ofTypes: ["AWS::ApiGatewayV2::Integration"]) {
            let key = "\($0.index)-\($0.id)"
            integrations["integrations/" + key] = $0
            $0.isUsed = false
            self.define($0.id, as: key)
        }
        try self.forEachResource(ofTypes: ["AWS::ApiGatewayV2::Route"]) {
            (resource) throws(ValueError) in
            guard var route = try apis[self.localText(of: resource["ApiId"]) ?? ""] else {
                resource.value.dismiss()
                return self.omit("the route \(resource.id)")
            }
            route.setKey(try self.text(of: resource["RouteKey"]) ?? HTTPRoute.defaultPath)
            route.authorizer = self.readAuthorizer(of: resource)
            try self.rejectAuthorization(ofRoute: resource.properties)
            let integration = try integrations[self.localText(of: resource["Target"]) ?? ""]
            try self.applyIntegration(
                payload: integration?["PayloadFormatVersion"],
                timeout: integration?["TimeoutInMillis"],
                to: &route
            )
            let runs = try self.addRoute(
                route,
                type: integration?["IntegrationType"],
                uri: integration?["IntegrationUri"],
                at: resource.value
            )
            if runs { integration?.isUsed = true }
        }
    }

    /// Adds a route, and returns whether it runs, which it does as a proxy to one of the functions.
    ///
    /// Any other route has no settings that matter, because a call to it excludes a pass.
    @discardableResult func addRoute(
        _ route: HTTPRoute,
        type: TemplateValue?,
        uri: TemplateValue?,
        at node: TemplateValue
    ) throws(ValueError) -> Bool {
        var route = route
        let type = try self.text(of: type)?.uppercased() ?? "missing"
        route.function = type == "AWS_PROXY" ? try self.findFunction(uri) : nil
        if route.function == nil {
            let part = type == "AWS" ? "mapping templates" : "\(type) integration"
            self.omit("the \(part) of \(route.key)")
            node.dismiss()
        }
        try self.addRoute(route, at: node)
        return route.function != nil
    }
}

extension HTTPRoute {
    /// Sets the method and the path from `GET /orders` or `$default`.
    mutating func setKey(_ key: String) {
        let words = key.split(separator: " ", maxSplits: 1).map(String.init)
        self.method = words.count == 2 ? words[0] : Self.anyMethod
        self.path = words.last ?? Self.defaultPath
    }
}
