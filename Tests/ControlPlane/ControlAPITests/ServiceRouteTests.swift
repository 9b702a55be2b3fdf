import ControlAPI
import JSON
import Testing

/// The fixtures are shortened responses of a real supervisor.
@Suite struct ServiceRouteTests {
    private func expectLossless<Request, Response>(
        _ route: Route<Request, Response>,
        _ text: String
    ) throws {
        let json = try JSONValue(parsing: Array(text.utf8))
        #expect(JSONValue(encoding: try json.decoded(as: Response.self)) == json, "\(route.path)")
    }

    @Test func alarmsDecodeWithoutLoss() throws {
        let routes = #""routes":{"on-call":"http://localhost:9000/alarms"}"#
        try self.expectLossless(SupervisorAPI.routeAlarms, "{\(routes)}")
        try self.expectLossless(
            SupervisorAPI.alarms,
            """
            {"now":1798566091.886,"alarms":[{"AlarmName":"a","Threshold":5.0,"Region":"us-east-1",
            "Latest":null,"WithoutData":"ignore","Unrouted":[]}],\(routes)}
            """
        )
    }

    @Test func backupsDecodeWithoutLoss() throws {
        try self.expectLossless(
            SupervisorAPI.backups,
            """
            {"vault":"/d/vault","limitBytes":4294967296,
            "windows":[{"region":"us-east-1","table":"orders","tableId":"5f0c8ce9","days":35,
            "earliestNs":1798566089504000000,"latestNs":1798566089504000000,"trouble":null,
            "folder":"/d/vault/a","bytes":null,"copies":null,"limitedBy":null}],
            "backups":[{"region":"us-east-1","table":"orders","name":"one","arn":"arn:aws:1",
            "type":"USER","status":"AVAILABLE","momentNs":1798566089788280877,"expiresNs":null,
            "items":2,"bytes":12,"folder":"/d/vault/b"}],
            "jobs":[{"id":"1798566089710819","kind":"backup","region":"us-east-1","table":"orders",
            "arn":"arn:aws:1","source":null,"status":"done","attempts":1,
            "startedNs":1798566089710819000,"endedNs":1798566089891466818,
            "momentNs":1798566089788280877,"progress":null,
            "result":{"moment":1798566089788280877,"items":2,"bytes":12},"failure":null}],
            "buckets":"/d/buckets","s3":null}
            """
        )
    }
}
