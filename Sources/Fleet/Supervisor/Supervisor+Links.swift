import CommandKit
import HTTP
import Primitives
import Topology

/// Bringing nodes into the state that the plan of faults says, and measuring that they are.
extension Supervisor {
    /// Sends nodes, and the gateway for endpoints, everything that the plan says about them, all at
    /// the same instant; what failed, in words.
    ///
    /// Nodes that are dead or frozen get it when they come back. An older request that is still
    /// under way cannot overtake: each caller holds the turnstile of the faults.
    @discardableResult
    func apply(toNodes targets: Set<Int>, endpoints: [Int] = []) async -> [String] {
        if !endpoints.isEmpty { _ = await self.gateway.serves(withinMilliseconds: 2_000) }
        // Who has not heard of a node refuses what is said of it.
        await self.briefing.tell(targets.map { self.nodes[$0] })
        let endpoints = endpoints.filter { !self.topology.regions[$0].isGone }
        var names = endpoints.map { _ in "the gateway" }
        var requests = endpoints.map { region -> HTTPClient.Request in
            let body = self.endpointSettings(of: region)
            let port = self.ports.gateway
            return HTTPClient.Request("POST", "/_atoll/endpoint", port: port, body: body)
        }
        for index in targets.sorted() where self.nodes[index].answers {
            for (target, body) in self.settings(of: index) {
                names.append(self.nodes[index].name)
                requests.append(.init("POST", target, port: self.nodes[index].port, body: body))
            }
        }
        let clocks = targets.map { self.nodes[$0] }.filter(\.answers).map {
            (node: $0, effect: self.plan.clock(of: $0.index))
        }
        self.wrongClocks.begin(clocks)
        let results = await self.http.gather(requests)
        var problems: [String] = []
        var failed: Set<String> = []
        for (index, result) in results.enumerated() {
            switch result {
            case .success(let answer) where answer.status == 200: continue
            case .success(let answer):
                let reason = answer.json?["error"]?.string ?? answer.text
                problems.append("\(names[index]) rejected the settings: \(reason)")
            case .failure(let failure):
                problems.append("\(names[index]): \(failure.description)")
            }
            failed.insert(names[index])
        }
        self.wrongClocks.settle(clocks.filter { !failed.contains($0.node.name) })
        return problems
    }

    /// As ``apply(toNodes:endpoints:)``, for a fault: it fails unless all have taken it.
    func enforce(nodes: Set<Int> = [], endpoints: [Int] = []) async throws(FaultError) {
        let problems = await self.apply(toNodes: nodes, endpoints: endpoints)
        guard problems.isEmpty else { throw FaultError(problems.joined(separator: "; ")) }
    }

    /// The requests that set links, clock and replication of a node.
    private func settings(of node: Int) -> [(target: String, body: JSONValue)] {
        let inbound = self.plan.links.inbound(to: node).filter { !self.nodes[$0.source].isGone }
        let links = inbound.map { source, settings -> JSONValue in
            [
                "from": .string(self.nodes[source].name),
                "latencyUs": .integer(settings.latency / 1_000),
                "jitterUs": .integer(settings.jitter / 1_000),
                "lossPpm": .integer(settings.lossPerMillion),
                "bandwidth": settings.bandwidth.map { .integer($0) } ?? .null,
                "cut": .bool(settings.isCut),
            ]
        }
        let cuts = self.plan.links.outboundCuts(of: node).map {
            JSONValue.string(self.nodes[$0].name)
        }
        let clock = self.plan.clock(of: node)
        let region = Int(self.nodes[node].node.region.rank)
        let paused = self.plan.pausedTargets(of: region).map {
            JSONValue.string(self.topology.regions[$0].name)
        }
        let tables = self.plan.pausedTables(of: region).map { table, target -> JSONValue in
            ["table": .string(table), "to": .string(self.topology.regions[target].name)]
        }
        let denied = self.plan.deniedTables(in: region).map {
            JSONValue.array($0.map { .string($0) })
        }
        return [
            ("/_atoll/links", ["links": .array(links)]),
            ("/_atoll/links", ["outboundCut": .array(cuts)]),
            (
                "/_atoll/clock",
                [
                    "offsetNs": .integer(clock.offsetNanoseconds),
                    "driftPpm": .integer(clock.driftPPM),
                ]
            ),
            (
                "/_atoll/replication",
                ["paused": .array(paused), "tables": .array(tables), "denied": denied ?? "all"]
            ),
        ]
    }

    /// A few of the links that a fault touches, one for each pair of regions or zones and both
    /// ways, among nodes that answer.
    func sample(of links: some Sequence<DirectedLink>) -> [DirectedLink] {
        let limit = 16
        var seen: Set<[String]> = []
        var sample: [DirectedLink] = []
        for link in links.sorted() {
            let source = self.nodes[link.source]
            let target = self.nodes[link.target]
            guard source.answers, target.answers, sample.count < limit else { continue }
            guard seen.insert(self.places(of: link)).inserted else { continue }
            for way in [link, DirectedLink(from: link.target, to: link.source)]
            where !sample.contains(way) { sample.append(way) }
        }
        return sample
    }

    /// What a link connects: two regions, or two nodes of one.
    func places(of link: DirectedLink) -> [String] {
        let (source, target) = (self.nodes[link.source], self.nodes[link.target])
        let isLocal = source.region == target.region
        return isLocal ? [source.name, target.name] : [source.region, target.region]
    }
}
