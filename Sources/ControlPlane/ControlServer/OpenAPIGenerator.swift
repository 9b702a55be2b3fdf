import ControlAPI
import HTTP
import JSON

/// Generates the OpenAPI 3.1 description of a route table from the shapes of its messages.
struct OpenAPIGenerator {
    private var schemas: [String: JSONValue] = [:]
    /// The name of each schema, by the qualified name of its Swift type.
    private var names: [String: String] = [:]
    private var variants: [String: [TaggedUnionVariant]] = [:]
    /// The types that allow no further properties: those of requests, unless a response has them.
    private var closedTypes: Set<String> = []

    private static let overview = """
        Observes a running Atoll cluster and injects faults. Responses may gain fields, so ignore \
        unknown ones. A request with an unknown field or query parameter gets status 400. \
        Callers off loopback need `atoll up --api-listen ADDRESS` and the token. \
        They cannot use operations marked `x-loopback-only` or the internal \
        `/v1/service`. Requests from other web origins are rejected.
        """
    private static let errors: KeyValuePairs = [
        "400": "A parameter or a field is unknown or invalid.",
        "401": "The caller is off loopback and has no valid token.",
        "403": "The control header is missing, or this caller or web origin is not allowed.",
        "404": "The request names something that does not exist.",
        "409": "The request is not possible in the cluster's current state.",
        "4XX": "The HTTP request is malformed, too large, or names another host.",
        "503": "A process that the operation needs is unavailable.",
    ]
    private static let securitySchemes: JSONValue = [
        "control": [
            "type": "apiKey", "in": "header", "name": "x-atoll-control",
            "description": "Always `1`. It is no secret, but a web form cannot send it.",
        ],
        "token": [
            "type": "http", "scheme": "bearer",
            "description": "Off loopback: ATOLL_API_TOKEN, or the cluster's file `api.token`.",
        ],
    ]

    static func makeDocument(_ routes: [RouteDescription]) -> JSONValue {
        var generator = OpenAPIGenerator()
        for route in routes where !route.request.variants.isEmpty {
            generator.variants[String(reflecting: route.request)] = route.request.variants
        }
        let requestTypes = routes.flatMap { Self.objectTypes(in: JSONTypeSchema(of: $0.request)) }
        let responseTypes = routes.flatMap { Self.objectTypes(in: JSONTypeSchema(of: $0.response)) }
        generator.closedTypes = Set(requestTypes).subtracting(responseTypes)
        var paths: JSONValue = [:]
        for route in routes {
            var item = paths[route.path] ?? [:]
            item[route.method.name.lowercased()] = generator.makeOperation(route)
            paths[route.path] = item
        }
        let error = Self.makeContentObject(
            generator.makeSchema(JSONTypeSchema(of: APIError.Body.self))
        )
        let responses = Self.errors.map {
            JSONValue.Member($0.key, ["description": .string($0.value), "content": error])
        }
        let schemas = generator.schemas.sorted { $0.key < $1.key }
        return [
            "openapi": "3.1.0",
            "info": ["title": "Atoll", "version": "1", "description": .string(Self.overview)],
            "paths": paths,
            "components": [
                "schemas": .object(schemas.map { .init($0.key, $0.value) }),
                "responses": .object(responses), "securitySchemes": Self.securitySchemes,
            ],
        ]
    }

    private mutating func makeOperation(_ route: RouteDescription) -> JSONValue {
        let words = route.path.replacing("{", with: "by/").split { !$0.isLetter && !$0.isNumber }
            .filter { $0 != "v1" }.map { $0.prefix(1).uppercased() + $0.dropFirst() }
        let id = route.method.name.lowercased() + (words.isEmpty ? "Index" : words.joined())
        let local: JSONValue = route.method == .get ? [:] : ["control": []]
        var operation: JSONValue = [
            "operationId": .string(id), "summary": .string(route.summary),
            "security": route.allowsRemote ? [local, local.addingMembers(["token": []])] : [local],
        ]
        if !route.allowsRemote {
            operation["description"] = "Served only on loopback."
            operation["x-loopback-only"] = true
        }
        var parameters = route.queryParameters.map {
            self.makeParameter($0.name, shape: $0.shape, in: "query", isRequired: $0.isRequired)
        }
        if let name = route.pathParameter?.name {
            parameters.append(
                self.makeParameter(name, shape: .string, in: "path", isRequired: true)
            )
        }
        if !parameters.isEmpty { operation["parameters"] = .array(parameters) }
        if route.hasBody, route.request != NoParameters.self {
            let shape = JSONTypeSchema(of: route.request)
            operation["requestBody"] = [
                "required": .bool(shape.members.contains(where: \.isRequired)),
                "content": Self.makeContentObject(self.makeSchema(shape)),
            ]
        }
        let body = Self.makeContentObject(
            self.makeSchema(JSONTypeSchema(of: route.response)),
            as: route.mediaType
        )
        var responses: JSONValue = ["200": ["description": "Success.", "content": body]]
        if route.path == SupervisorAPI.splitPartition.path {
            let pending = Self.makeContentObject(
                self.makeSchema(
                    JSONTypeSchema(
                        of: SupervisorAPI.SplitOrMergeResponse.SplitPointPendingResponse.self
                    )
                )
            )
            responses["202"] = ["description": "Repeat the request with `id`.", "content": pending]
        }
        for (status, _) in Self.errors {
            responses[status] = ["$ref": .string("#/components/responses/" + status)]
        }
        operation["responses"] = responses
        return operation
    }

    private mutating func makeParameter(
        _ name: String,
        shape: JSONTypeSchema,
        in place: JSONValue,
        isRequired: Bool
    ) -> JSONValue {
        let schema = self.makeSchema(shape.nonNull)
        return [
            "name": .string(name), "in": place, "required": .bool(isRequired), "schema": schema,
        ]
    }

    private static func makeContentObject(_ schema: JSONValue, as type: String = "application/json")
        -> JSONValue
    {
        [type: ["schema": schema]]
    }

    // MARK: Schemas

    private static func objectTypes(in shape: JSONTypeSchema) -> [String] {
        switch shape {
        case .object(let type, let members):
            [type] + members.flatMap { self.objectTypes(in: $0.shape) }
        case .array(let inner), .dictionary(let inner), .nullable(let inner):
            self.objectTypes(in: inner)
        case .any, .boolean, .number, .string, .integer, .choice: []
        }
    }

    private mutating func makeSchema(_ shape: JSONTypeSchema) -> JSONValue {
        switch shape {
        case .any: [:]
        case .boolean: ["type": "boolean"]
        case .number: ["type": "number"]
        case .string: ["type": "string"]
        case .integer(let min, let max):
            ["type": "integer", "minimum": .integer(min), "maximum": .integer(max)]
        case .choice(let names): ["type": "string", "enum": .array(names.map(JSONValue.string))]
        case .array(let element): ["type": "array", "items": self.makeSchema(element)]
        case .dictionary(let value):
            ["type": "object", "additionalProperties": self.makeSchema(value)]
        case .object(let type, let members):
            ["$ref": self.registerComponent(type, members: members)]
        case .nullable where shape.nonNull == .any: [:]
        case .nullable: ["anyOf": [self.makeSchema(shape.nonNull), ["type": "null"]]]
        }
    }

    /// Adds the schema of a Swift type once, and returns its address.
    private mutating func registerComponent(_ type: String, members: [JSONTypeSchema.Member])
        -> JSONValue
    {
        if self.names[type] == nil {
            // Leaves out the module, and the contexts of private types and extensions.
            let parts = type.split(separator: ".").dropFirst().filter { !$0.hasPrefix("(") }
            var name = parts.joined(separator: ".").filter {
                $0.isLetter || $0.isNumber || "._-".contains($0)
            }
            while self.names.values.contains(name) { name += "_" }
            self.names[type] = name
            var schema =
                self.variants[type].map { self.makeUnionSchema(type, variants: $0) }
                ?? self.makeObjectSchema(members)
            if self.closedTypes.contains(type), self.variants[type] == nil {
                schema["additionalProperties"] = false
            }
            self.schemas[name] = schema
        }
        return .string("#/components/schemas/" + self.names[type]!)
    }

    private mutating func makeUnionSchema(_ type: String, variants: [TaggedUnionVariant])
        -> JSONValue
    {
        // A response has a union only as a request that the caller is to send.
        self.closedTypes.formUnion(variants.map { "\(type).\($0.kind)" })
        let mapping = variants.map {
            JSONValue.Member(
                $0.kind,
                self.registerComponent("\(type).\($0.kind)", members: $0.members)
            )
        }
        return [
            "oneOf": .array(mapping.map { ["$ref": $0.value] }),
            "discriminator": [
                "propertyName": .string(TaggedUnionVariant.selector), "mapping": .object(mapping),
            ],
        ]
    }

    private mutating func makeObjectSchema(_ members: [JSONTypeSchema.Member]) -> JSONValue {
        let properties = members.map { JSONValue.Member($0.name, self.makeSchema($0.shape)) }
        let required = members.filter(\.isRequired).map { JSONValue.string($0.name) }
        return ["type": "object", "properties": .object(properties), "required": .array(required)]
    }
}
