import YAML

/// Translates `http` and `httpApi` events, and function URLs.
extension ServerlessTranslator {
    private static let (restAPI, httpAPI) = ("ApiGatewayRestApi", "HttpApi")

    /// Reads `METHOD PATH`, or a mapping with both.
    private mutating func readRoute(_ written: YAMLNode, of kind: String) throws(EvaluationError)
        -> (method: String, path: String, settings: YAMLNode)
    {
        let node = try self.require(written) ?? written
        var words = node.text?.split(separator: " ").map(String.init) ?? []
        if node.text == nil {
            let method = try self.require(node["method"])?.text
            words = [method, try self.require(node["path"])?.text].compactMap { $0 }
        }
        if kind == "httpApi", words == ["*"] || words == ["*", "*"] {
            return ("ANY", "$default", node)
        }
        guard words.count == 2 else {
            let message = "an \(kind) event needs a method and a path, such as GET /orders"
            throw EvaluationError(node, message)
        }
        return (words[0] == "*" ? "ANY" : words[0].uppercased(), words[1], node)
    }

    /// Returns a route's `Auth`, and records the kind of its authorizer for the API.
    private mutating func translateAuthorization(of route: YAMLNode, api: String)
        throws(EvaluationError) -> YAMLNode
    {
        let isPrivate = try self.readFlag(route["private"]).map { route.makeScalar("\($0)") }
        guard let node = route.nonEmptyMember("authorizer") else {
            return route.makeMapping(members: ["ApiKeyRequired": isPrivate])
        }
        let name = (node["name"] ?? node).text ?? "on line \(node.line)"
        let shared = api == Self.httpAPI ? self.provider["httpApi"]?["authorizers"]?[name] : nil
        let type = (node["type"] ?? shared?["type"] ?? node).text?.lowercased()
        let isPool = (node["arn"] ?? node).text?.split(separator: ":").contains("cognito-idp")
        let marker: String? =
            switch type {
            case "aws_iam": nil
            case "request": "FunctionArn"
            case _ where api == Self.httpAPI: "JwtConfiguration"
            default: type == "cognito_user_pools" || isPool == true ? "UserPoolArn" : "FunctionArn"
            }
        if let marker {
            let value = node.makeMapping(members: [marker: node.makeScalar(name)])
            self.apis[api, default: []] += node.makeMapping(members: [name: value]).entries
        }
        return route.makeMapping(members: [
            "Authorizer": node.makeScalar(name), "AuthorizationScopes": node["scopes"],
            "ApiKeyRequired": isPrivate,
        ])
    }

    /// Adds the APIs that the routes use.
    mutating func addAPIs() {
        let node = self.provider
        for (id, authorizers) in self.apis.sorted(by: { $0.key < $1.key }) {
            let isREST = id == Self.restAPI
            let properties = node.makeMapping(members: [
                "StageName": isREST ? node.makeScalar("${sls:stage}") : nil,
                "BinaryMediaTypes": isREST ? node["apiGateway"]?["binaryMediaTypes"] : nil,
                "Auth": node.makeMapping(members: [
                    "Authorizers": node.makeMapping(entries: authorizers)
                ]),
            ])
            let type = isREST ? "AWS::Serverless::Api" : "AWS::Serverless::HttpApi"
            self.addResource(id, type: type, properties: properties)
        }
    }

    mutating func translateRESTRoute(_ written: YAMLNode) throws(EvaluationError) -> [Event] {
        let (method, text, node) = try self.readRoute(written, of: "http")
        let path = node.makeScalar("/" + text.split(separator: "/").joined(separator: "/"))
        let known = [
            "method", "path", "authorizer", "private", "integration", "async", "timeoutInMillis",
        ]
        self.omitKeys(of: node, except: known, as: "http.")
        let gateway = try self.requireMapping(self.provider["apiGateway"], "apiGateway")
        self.omitKeys(
            of: gateway,
            except: ["binaryMediaTypes", "timeoutInMillis"],
            as: "provider.apiGateway."
        )
        self.apis[Self.restAPI, default: []] += []
        let isAsync = try self.readFlag(node["async"]) == true
        let given = try self.require(node["integration"])?.text ?? (isAsync ? "AWS" : "AWS_PROXY")
        let type = given.uppercased().split(whereSeparator: "-_".contains)
            .map { $0 == "LAMBDA" ? "AWS" : $0 }.joined(separator: "_")
        guard type == "AWS_PROXY" else {
            // The reader of routes lists such a method, and answers its requests with 501.
            let properties = node.makeMapping(members: [
                "RestApiId": node.makeScalar(Self.restAPI), "ResourceId": path,
                "HttpMethod": node.makeScalar(method),
                "Integration": node.makeMapping(members: ["Type": node.makeScalar(type)]),
            ])
            let id = "ApiGatewayMethod\(self.resources.count)"
            self.addResource(id, type: "AWS::ApiGateway::Method", properties: properties)
            return []
        }
        let authorization = try self.translateAuthorization(of: node, api: Self.restAPI)
        let properties = node.makeMapping(members: [
            "RestApiId": node.makeScalar(Self.restAPI), "Method": node.makeScalar(method),
            "Path": path, "Auth": authorization,
            "TimeoutInMillis": node["timeoutInMillis"] ?? gateway?["timeoutInMillis"],
        ])
        return [("Api", properties)]
    }

    mutating func translateHTTPRoute(_ written: YAMLNode, of function: YAMLNode)
        throws(EvaluationError) -> Event
    {
        let (method, path, node) = try self.readRoute(written, of: "httpApi")
        self.omitKeys(of: node, except: ["method", "path", "authorizer"], as: "httpApi.")
        let shared = try self.requireMapping(self.provider["httpApi"], "httpApi")
        self.omitKeys(of: shared, except: ["payload", "authorizers"], as: "provider.httpApi.")
        let own = try self.requireMapping(function["httpApi"], "httpApi")
        self.apis[Self.httpAPI, default: []] += []
        let authorization = try self.translateAuthorization(of: node, api: Self.httpAPI)
        let properties = node.makeMapping(members: [
            "ApiId": node.makeScalar(Self.httpAPI), "Method": node.makeScalar(method),
            "Path": node.makeScalar(path),
            "PayloadFormatVersion": own?["payload"] ?? shared?["payload"], "Auth": authorization,
        ])
        return ("HttpApi", properties)
    }

    mutating func translateURL(_ node: YAMLNode?) throws(EvaluationError) -> YAMLNode? {
        guard let url = try self.require(node), try self.readFlag(url) != false else { return nil }
        self.omitKeys(of: url, except: ["authorizer"], as: "url.")
        let type = url.nonEmptyMember("authorizer") == nil ? "NONE" : "AWS_IAM"
        return url.makeMapping(members: ["AuthType": url.makeScalar(type)])
    }
}
