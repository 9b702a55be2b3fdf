import CommandKit
import ControlAPI
import ControlServer
import HTTP
import JSON
import Testing

private struct Query: ControlAPIMessage {
    var id = ""
    var table = ""
    @OmitIfNil var limit: UInt8?
}

private struct Report: ControlAPIMessage {
    struct Row: ControlAPIMessage { var counts: [String: Bool] = [:] }

    var rows: [Row] = []
    @AbsentOrNullable var leader: String??
    @AbsentOrNullable var item: JSONValue?
}

@Suite struct RouterTests {
    /// Sends one request to a small route table.
    private func send(
        _ method: HTTPMethod,
        _ path: String,
        body: String = "",
        isRemote: Bool = false
    ) throws -> ControlResponse {
        let response = try MainLoop.run { _ -> ControlResponse? in
            var router = Router()
            router.addDocumentationRoutes()
            router.add(Route<Query, Report>(.get, "/v1/rows/{id}", "Reads.")) { _, _ in Report() }
            router.add(SupervisorAPI.injectFault) { _, _ in FaultStatus() }
            router.add(SupervisorAPI.healAll) { _, _ in HealFaultsResult() }
            router.allowRemote(SupervisorAPI.injectFault)
            router.addRawRoute(Route<NoParameters, String>(.post, "/v1/internal", "")) { _ in
                .control(ControlResponse(200, [:]))
            }
            let request = ControlRequest(method, path, body: Array(body.utf8), isRemote: isRemote)
            guard case .control(let response) = await router.respond(to: request) else {
                return nil
            }
            return response
        }
        return try #require(response)
    }

    private func description(at path: String...) throws -> JSONValue? {
        path.reduce(try self.send(.get, "/v1/openapi.json").body) { $0?[$1] }
    }

    @Test func indexListsPublicRoutes() throws {
        let expected: JSONValue = [
            "GET": ["/v1", "/v1/openapi.json", "/v1/rows/ID?table=T&limit=N"],
            "POST": ["/v1/faults"], "PUT": [], "DELETE": ["/v1/faults"],
        ]
        #expect(try self.send(.get, "/v1").body == expected)
    }

    @Test func unknownPathsAndMethodsDiffer() throws {
        #expect(try self.send(.get, "/v1/nothing").status == 404)
        let response = try self.send(.put, "/v1/faults")
        #expect(response.status == 405 && response.body["hint"] == "Use POST or DELETE.")
    }

    @Test func remoteCallersChangeOnlyWhatIsAllowed() throws {
        let fault = #"{"kind": "freeze", "target": "a"}"#
        #expect(try self.send(.get, "/v1", isRemote: true).status == 200)
        #expect(try self.send(.post, "/v1/faults", body: fault, isRemote: true).status == 200)
        #expect(try self.send(.delete, "/v1/faults", isRemote: true).status == 403)
        #expect(try self.send(.post, "/v1/internal", isRemote: true).status == 403)
        let faults = try self.description(at: "paths", "/v1/faults")
        #expect(faults?["delete"]?["x-loopback-only"] == true)
        #expect(faults?["post"]?["security"] == [["control": []], ["control": [], "token": []]])
    }

    @Test func parametersComeFromTheRequestType() throws {
        let byte: JSONValue = ["type": "integer", "minimum": 0, "maximum": 255]
        let expected: JSONValue = [
            ["name": "table", "in": "query", "required": true, "schema": ["type": "string"]],
            ["name": "limit", "in": "query", "required": false, "schema": byte],
            ["name": "id", "in": "path", "required": true, "schema": ["type": "string"]],
        ]
        #expect(try self.description(at: "paths", "/v1/rows/{id}", "get", "parameters") == expected)
    }

    @Test func typesBecomeNamedSchemas() throws {
        let properties: JSONValue = [
            "rows": ["type": "array", "items": ["$ref": "#/components/schemas/Report.Row"]],
            "leader": ["anyOf": [["type": "string"], ["type": "null"]]], "item": [:],
        ]
        let schemas = try self.description(at: "components", "schemas")
        #expect(
            schemas?["Report"] == [
                "type": "object", "properties": properties, "required": ["rows"],
            ]
        )
        #expect(
            schemas?["Report.Row"]?["properties"]?["counts"]
                == ["type": "object", "additionalProperties": ["type": "boolean"]]
        )
    }

    @Test func eachFaultKindIsAVariant() throws {
        let schemas = try self.description(at: "components", "schemas")
        #expect(schemas?["FaultRequest"]?["oneOf"]?.array?.count == FaultSpec.Kind.allCases.count)
        let slow = schemas?["FaultRequest.slow"]
        #expect(slow?["required"] == ["kind", "a", "b"])
        #expect(slow?["properties"]?["kind"]?["enum"] == ["slow"])
        #expect(slow?["properties"]?["forMs"] != nil && slow?["properties"]?["wipe"] == nil)
        let typo = #"{"kind": "slow", "a": "x", "b": "y", "latencyMs": 5}"#
        #expect(try self.send(.post, "/v1/faults", body: typo).status == 200)
    }
}
