import EventLoop
import HTTP
import JSON
import Tracing

/// The gateway's own endpoints, on the shared port only: `GET /_atoll/status`,
/// `GET /_atoll/usage`, `POST /_atoll/endpoint`, `POST /_atoll/drain`, `POST /_atoll/reload`,
/// `POST /_atoll/remark`, `POST /_atoll/door` and `/_atoll/route`.
extension Gateway {
    func control(_ client: ClientConnection) {
        switch (client.method, client.path) {
        case (.get, "/_atoll/status"): self.reply(client, 200, self.status())
        case (.get, "/_atoll/usage"):
            self.reply(client, 200, self.ownErrors.tell(now: self.loop.now))
        case (.post, "/_atoll/endpoint") where !client.isControl,
            (.post, "/_atoll/drain") where !client.isControl,
            (.post, "/_atoll/reload") where !client.isControl,
            (.post, "/_atoll/route") where !client.isControl,
            (.post, "/_atoll/door") where !client.isControl,
            (.post, "/_atoll/remark") where !client.isControl:
            // Only a program sends this header; a page in a browser cannot.
            self.reply(client, 403, ["error": "POST needs the header x-atoll-control: 1"])
        case (.post, "/_atoll/endpoint"):
            do throws(GatewayError) {
                let region = try self.setFaults(from: client.body)
                self.reply(client, 200, self.status(of: region))
            } catch {
                self.reply(client, 400, ["error": .string(error.message)])
            }
        case (.post, "/_atoll/drain"): self.drain(client)
        case (.post, "/_atoll/reload"): self.reload(client)
        case (.post, "/_atoll/remark"): self.remark(client)
        case (.post, "/_atoll/door"): self.askDoor(client)
        case (.get, "/_atoll/route"), (.post, "/_atoll/route"): self.route(client)
        default:
            let known =
                "unknown path; valid paths: /_atoll/status, /_atoll/endpoint, /_atoll/drain, "
                + "/_atoll/reload, /_atoll/usage, /_atoll/route, /_atoll/door and "
                + "/_atoll/remark"
            self.reply(client, 404, ["error": .string(known)])
        }
    }

    private func askDoor(_ client: ClientConnection) {
        guard let door = self.door else {
            return self.reply(client, 409, ["error": "the topology has no security settings"])
        }
        guard let question = try? JSONValue(parsing: client.body) else {
            return self.reply(client, 400, ["error": "the body is not JSON"])
        }
        door.control(question, RegionDirectory(gateway: self)) { self.reply(client, $0, $1) }
    }

    private func reload(_ client: ClientConnection) {
        guard let read = self.configuration.reload else {
            return self.reply(client, 409, ["error": "this gateway has no configuration to reload"])
        }
        do throws(GatewayError) {
            let wanted = try read()
            if let routes = wanted.routes {
                self.global?.follow(routes, home: wanted.regions[0].name)
            }
            try self.follow(wanted.regions)
            self.reply(client, 200, ["ok": true])
        } catch {
            self.reply(client, 409, ["error": .string(error.message)])
        }
    }

    /// How the global endpoint stands, after the ``RouteOrders`` of a `POST`.
    private func route(_ client: ClientConnection) {
        guard let global = self.global else {
            return self.reply(client, 409, ["error": "there is no global endpoint"])
        }
        do throws(GatewayError) {
            if client.method == .post { global.obey(try RouteOrders(client.body)) }
            self.reply(client, 200, global.status)
        } catch {
            self.reply(client, 400, ["error": .string(error.message)])
        }
    }

    /// `{"node", "ms"}`: for so long a node gets no new requests, as long as another one serves.
    ///
    /// The answer tells how many it has yet to answer.
    private func drain(_ client: ClientConnection) {
        let json = try? JSONValue(parsing: client.body)
        guard let name = json?["node"]?.string, let span = json?["ms"]?.uint64,
            span <= self.limits.drainMax / 1_000_000
        else {
            let form = "the body must be {\"node\", \"ms\"}, with ms at most one hour"
            return self.reply(client, 400, ["error": .string(form)])
        }
        for region in self.regions {
            guard let node = region.nodes.first(where: { $0.name == name }) else { continue }
            node.drain(for: span * 1_000_000)
            let answer: JSONValue = [
                "asked": .integer(node.askedCount), "used": .bool(region.uses(node)),
                "health": .string(node.health.rawValue),
            ]
            return self.reply(client, 200, answer)
        }
        self.reply(client, 404, ["error": .string("unknown node \(name)")])
    }

    /// `{"type": "fault" | "heal" | "note", "text", "at"}`: a line for people in the history.
    private func remark(_ client: ClientConnection) {
        guard let recorder = self.recorder else {
            return self.reply(client, 409, ["error": "no history is being recorded"])
        }
        let json = try? JSONValue(parsing: client.body)
        let type = json?["type"]?.string ?? "note"
        guard let text = json?["text"]?.string, recorder.remark(type, text, at: json?["at"]?.uint64)
        else {
            return self.reply(client, 400, ["error": "the body must be {\"type\", \"text\"}"])
        }
        self.reply(client, 200, ["ok": true])
    }

    private func reply(_ client: ClientConnection, _ status: Int, _ body: JSONValue) {
        client.answer(status: status, .json, body.serialized())
    }

    /// A region, and what ``EndpointFaults/init(json:)`` reads; replaces what was set before.
    private func setFaults(from body: [UInt8]) throws(GatewayError) -> Region {
        guard let json = try? JSONValue(parsing: body), let name = json["region"]?.string else {
            throw .malformed("the body must be a JSON object with a region")
        }
        try self.setFaults(EndpointFaults(json: json), of: name)
        return try self.region(named: name)
    }

    private func status() -> JSONValue {
        [
            "port": .integer(self.port), "history": self.recorder?.status ?? .null,
            "traces": self.tracer?.status ?? .null,
            "regions": .array(self.regions.map { self.status(of: $0) }),
        ]
    }

    private func status(of region: Region) -> JSONValue {
        let nodes = region.nodes.map { node -> JSONValue in
            [
                "node": .string(node.name), "health": .string(node.health.rawValue),
                "connections": .integer(node.connectionCount), "asked": .integer(node.askedCount),
                "draining": .bool(node.isDraining),
            ]
        }
        return [
            "region": .string(region.name), "port": .integer(region.port),
            "reads": .integer(region.traffic.reads), "writes": .integer(region.traffic.writes),
            "errors": .integer(region.traffic.errors), "waiting": .integer(self.waiting(region)),
            "requests": .integer(region.requests), "failures": .integer(region.failures),
            "retries": .integer(region.retries), "refuse": .bool(region.faults.refuses),
            "silent": .bool(region.faults.isSilent),
            "blackhole": .bool(region.faults.isSilent),
            "deliversInFlight": .bool(region.faults.deliversInFlight),
            "lateRequests": .integer(self.lateRequests.clients(of: region).count),
            "lateRequestsDropped": .integer(region.lateRequestsDropped),
            "error": region.faults.answer.map { .string($0.type) } ?? .null,
            "errorRules": .integer(region.faults.rules.count),
            "latencyUs": .integer(region.faults.latency / 1_000), "nodes": .array(nodes),
        ]
    }
}
