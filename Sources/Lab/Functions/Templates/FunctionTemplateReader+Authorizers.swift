import TableTemplates

/// Reads the kind of a route's authorizer from each of its three spellings.
///
/// A value that cannot be evaluated counts as no authorizer, because the route runs without one.
extension FunctionTemplateReader {
    private func member(_ key: String, of node: TemplateValue?) -> TemplateValue? {
        try? self.evaluate(self.evaluate(node)?[key])
    }

    /// Reads the `Auth` of a SAM event; `api` is nil for the API that SAM adds by itself.
    func readAuthorizer(ofEvent auth: TemplateValue?, api: Resource?, isREST: Bool)
        -> RouteAuthorizer?
    {
        let settings = self.authSettings(of: api, isREST: isREST)
        let names =
            [self.member("Authorizer", of: auth)]
            + settings.map { self.member("DefaultAuthorizer", of: $0) }
        guard let name = names.compactMap({ $0?.text }).first else { return nil }
        return self.readAuthorizer(named: name, ofSAM: api, isREST: isREST, event: auth)
    }

    private func authSettings(of api: Resource?, isREST: Bool) -> [TemplateValue?] {
        [api?["Auth"], self.global("Auth", of: isREST ? "Api" : "HttpApi")]
    }

    /// Reads one of the `Authorizers` of a SAM API.
    func readAuthorizer(
        named name: String,
        ofSAM api: Resource?,
        isREST: Bool,
        event auth: TemplateValue? = nil
    ) -> RouteAuthorizer? {
        let definitions = self.authSettings(of: api, isREST: isREST).map {
            self.member(name, of: self.member("Authorizers", of: $0))
        }
        func find(_ key: String, in nodes: [TemplateValue?]) -> TemplateValue? {
            nodes.compactMap { try? self.evaluate($0)?[key] }.first
        }
        if find("FunctionArn", in: definitions) != nil { return .lambda }
        if find("UserPoolArn", in: definitions) != nil { return .cognito }
        guard find("JwtConfiguration", in: definitions) != nil else { return nil }
        let scopes = find("AuthorizationScopes", in: [auth] + definitions)
        return scopes?.elements.isEmpty == false ? .scopedJWT : .jwt
    }

    /// Reads the `AuthorizationType` of a REST API's method or an HTTP API's route.
    func readAuthorizer(of route: Resource) -> RouteAuthorizer? {
        switch try? self.text(of: route["AuthorizationType"]) {
        case "COGNITO_USER_POOLS": return .cognito
        case "CUSTOM": return .lambda
        case "JWT":
            let scopes = try? self.evaluate(route["AuthorizationScopes"])
            return scopes?.elements.isEmpty == false ? .scopedJWT : .jwt
        default: return nil
        }
    }

    static func describeAuthorizer(_ name: String) -> String {
        "Atoll does not run the authorizer \(name)"
    }

    /// Rejects the authorizers and the API keys in the `Auth` of a SAM API or event.
    func rejectAuthorization(_ node: TemplateValue?) throws(ValueError) {
        guard let auth = try self.evaluate(node) else { return }
        for value in [auth["Authorizer"], auth["DefaultAuthorizer"]] {
            guard let name = try? self.text(of: value), name != "NONE" else { continue }
            value?.reject(because: Self.describeAuthorizer(name))
        }
        auth["AuthorizationScopes"]?.dismiss()
        try self.rejectAPIKey(auth["ApiKeyRequired"])
    }

    /// Rejects the authorizer and the API key of a method, a route or a function's URL.
    func rejectAuthorization(ofRoute properties: TemplateValue?) throws(ValueError) {
        let type = properties?["AuthorizationType"] ?? properties?["AuthType"]
        if let name = try self.text(of: type), name != "NONE" {
            type?.reject(because: Self.describeAuthorizer(name))
        }
        try self.rejectAPIKey(properties?["ApiKeyRequired"])
    }

    private func rejectAPIKey(_ isRequired: TemplateValue?) throws(ValueError) {
        guard try self.flag(of: isRequired) == true else { return }
        isRequired?.reject(because: "Atoll checks no API keys")
    }

    /// Reads one requirement under `security` in an OpenAPI definition.
    func readAuthorizer(_ requirement: TemplateValue.Member, in definition: TemplateValue?)
        -> RouteAuthorizer?
    {
        let schemes =
            definition?["securityDefinitions"]
            ?? self.member("securitySchemes", of: definition?["components"])
        let scheme = self.member(requirement.key, of: schemes)
        let authorizer = self.member("x-amazon-apigateway-authorizer", of: scheme)
        switch self.member("type", of: authorizer)?.text?.lowercased() {
        case "cognito_user_pools": return .cognito
        case "token", "request": return .lambda
        case "jwt": return requirement.value.elements.isEmpty ? .jwt : .scopedJWT
        default: return nil
        }
    }
}
