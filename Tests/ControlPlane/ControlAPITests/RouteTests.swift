import ControlAPI
import HTTP
import JSON
import Testing

@Suite struct RouteTests {
    struct Filter: ControlAPIMessage, Equatable {
        var name = ""
        @OmitIfNil var limit: Int?
        @OmitIfNil var verbose: Bool?
        @OmitIfNil var prefix: String?
    }

    private let get = Route<Filter, Acknowledgment>(.get, "/tables/{name}", "")
    private let post = Route<Filter, Acknowledgment>(.post, "/tables", "")

    private func error(in body: String) -> APIError? {
        #expect(throws: APIError.self) {
            try self.post.decodeRequest(path: "/tables", query: [], body: Array(body.utf8))
        }
    }

    @Test func getCarriesMembersInPathAndQuery() throws {
        let filter = Filter { ($0.name, $0.limit, $0.verbose, $0.prefix) = ("t", 5, true, "1&2") }
        let (target, body) = self.get.encodeRequest(filter)
        #expect(target == "/tables/t?limit=5&verbose=1&prefix=1%262" && body == nil)
        #expect(
            self.get.pattern.matches(method: .get, path: "/tables/t")
                && !self.get.pattern.matches(method: .post, path: "/tables/t")
        )
        let query = PercentCoding.parseQueryParameters(
            in: Array(target.utf8.drop { $0 != 63 })[1...]
        )
        #expect(try self.get.decodeRequest(path: "/tables/t", query: query, body: []) == filter)
    }

    @Test func postCarriesMembersInItsBody() throws {
        let filter = Filter { ($0.name, $0.limit) = ("t", 5) }
        #expect(self.post.encodeRequest(filter).body == ["name": "t", "limit": 5])
        let later = Array(#"{"name": "t", "limit": 5, "limits": 1}"#.utf8)
        #expect(try self.post.decodeRequest(path: "/tables", query: [], body: later) == filter)
    }

    @Test func thePublicAPIRejectsAnOptionOfAnotherFaultKind() {
        let body = Array(#"{"kind": "freeze", "target": "a", "force": false}"#.utf8)
        let error = #expect(throws: APIError.self) {
            try SupervisorAPI.injectFault.rejectUnknownFields(query: [], body: body)
        }
        #expect(error?.message.hasPrefix(#"unknown field "force""#) == true)
    }

    @Test func invalidRequestsNameTheirMember() {
        #expect(throws: APIError(400, #"unknown field "limt"; did you mean "limit"?"#)) {
            try self.post.rejectUnknownFields(query: [], body: Array(#"{"limt": 5}"#.utf8))
        }
        #expect(self.error(in: #"{"name": 5}"#)?.message == #""name" must be a string"#)
        #expect(self.error(in: "{}")?.message == #""name" is missing"#)
        #expect(self.error(in: "[")?.status == 400)
        #expect(throws: APIError(400, #""verbose" must be true or false"#)) {
            try self.get.decodeRequest(path: "/tables/t", query: [("verbose", "maybe")], body: [])
        }
    }

    @Test(arguments: [("/tables", #"{"name": "t"}"#, 200), ("/tables", "{}", 400), ("/x", "", 404)])
    func dispatcherRespondsOnce(path: String, body: String, status: Int) {
        var statuses: [Int] = []
        var routes = RouteDispatcher(.post, path, query: [], body: Array(body.utf8)) { status, _ in
            statuses.append(status)
        }
        for route in [self.get, self.post, self.post] { routes.serve(route) { _ in .init() } }
        routes.rejectIfUnmatched()
        #expect(statuses == [status])
    }

    @Test func polledRouteDecodesEveryRequestThatDiffers() {
        var last = LastRequest<Filter>()
        var (served, statuses): ([String], [Int]) = ([], [])
        let polls = [
            ("a", "1"), ("a", "1"), ("b", "1"), ("b", "2"), ("b", "x"), ("b", "x"), ("b", "2"),
        ]
        for (name, limit) in polls {
            let query = ArraySlice("limit=\(limit)".utf8)
            var routes = RouteDispatcher(.get, "/tables/\(name)", query: query, body: []) {
                status,
                _ in statuses.append(status)
            }
            routes.serveAsync(self.get, reusing: &last) { filter, reply in
                served.append("\(filter.name)\(filter.limit ?? 0)")
                reply.send(.init())
            }
        }
        #expect(served == ["a1", "a1", "b1", "b2", "b2"])
        #expect(statuses == [200, 200, 200, 200, 400, 400, 200])
    }

    @Test(arguments: [HTTPMethod.get, .post], [false, true])
    func postNeedsTheControlHeader(method: HTTPMethod, isPresent: Bool) {
        var statuses: [Int] = []
        let routes = RouteDispatcher(method, "/tables", query: [], body: []) { status, _ in
            statuses.append(status)
        }
        let mayProceed = routes.checkControlHeader(isPresent: isPresent)
        #expect(mayProceed == (method == .get || isPresent))
        #expect(statuses == (mayProceed ? [] : [403]))
    }

    @Test func nullAndAbsenceStayDistinct() throws {
        let json: JSONValue = ["items": [["item": .null], ["stamp": "1.0"], .null]]
        #expect(JSONValue(encoding: try json.decoded(as: NodeAPI.ItemLookupResponse.self)) == json)
    }
}
