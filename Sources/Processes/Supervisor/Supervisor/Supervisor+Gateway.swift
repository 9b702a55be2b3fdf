import CommandKit
import Dashboard
import EventLoop
import Glibc
import HTTPClient
import JSON
import Primitives
import Topology

/// What the supervisor does for its gateway: starts it with all that is in force, and tells of it.
extension Supervisor {
    func makeGatewayKeeper() -> GatewayKeeper {
        GatewayKeeper(
            port: self.ports.gateway,
            on: self.loop,
            launch: { [unowned self] (onExit) throws(ClusterError) in
                try self.launchGateway(onExit)
            },
            tell: { [unowned self] in self.tell($0) }
        )
    }

    private func launchGateway(
        _ onExit: @escaping (String) -> Void
    ) throws(ClusterError) -> ChildProcess {
        try self.prepareFiles()
        let program = try self.programs.file(toStart: .own)
        do throws(LoopError) {
            let log = try Files.openLog(self.directory.gatewayLog)
            defer { close(log) }
            var arguments = [
                "gateway", "--topology", self.directory.topologyFile, "--port-offset",
                "\(self.options.portOffset)", "--die-with-parent", "--charter",
                self.directory.charterFile,
            ]
            self.briefing.gatewayRevision = self.revision
            arguments += self.options.traces?.gatewayWords ?? []
            if self.topology.security.hasDoor {
                arguments += [
                    "--keys", self.directory.keysFile, "--audit", self.directory.auditFile,
                    "--certificates", self.directory.certificates,
                ]
            }
            let address = self.options.address
            if !address.isLoopback { arguments += ["--listen", address.text] }
            if self.options.recording != nil, self.gateway.historyFailure == nil {
                arguments += self.recordingWords
            }
            if let routing = self.options.routing { arguments += ["--global-endpoint", routing] }
            if self.topology.routing != nil {
                arguments += [
                    "--routes", String(decoding: self.routes.orders.serialized(), as: UTF8.self),
                ]
            }
            // From its first moment on: a request must not slip through before.
            let faults = self.topology.presentRanks.filter {
                self.plan.endpoint(of: $0) != .none
            }.map { self.endpointSettings(of: $0) }
            if !faults.isEmpty {
                let json = JSONValue.array(faults).serialized()
                arguments += ["--endpoints", String(decoding: json, as: UTF8.self)]
            }
            arguments += self.options.localWords
            let command = ChildProcess.Command(program, arguments, output: log)
            return try self.loop.spawn(command) { status, signal in
                onExit(ChildProcess.end(status: status, signal: signal))
            }
        } catch {
            throw ClusterError(
                "cannot start the gateway: \(error.description)",
                hint: ClusterError.hint(for: -error.code)
            )
        }
    }

    /// The body of the gateway's `POST /_atoll/endpoint`: all that is in force for a region.
    func endpointSettings(of region: Int) -> JSONValue {
        let effect = self.plan.endpoint(of: region)
        return [
            "region": .string(self.topology.regions[region].name),
            "refuse": .bool(effect.refuses), "silent": .bool(effect.isSilent),
            "deliversInFlight": .bool(effect.inFlight == .deliver),
            "error": effect.error.map { .string($0) } ?? .null,
            "rules": .array(effect.partial.map(\.json)),
            "latencyUs": .integer(effect.latency / 1_000),
            "emptyRecord": .bool(effect.hasEmptyRecord),
        ]
    }

    /// Returns once the gateway has heard of a node of the region, or after three seconds; at once
    /// when other faults leave the region without a majority.
    func waitUntilReached(_ region: Int) async {
        let members = self.topology.regions[region].nodes.map { self.nodes[Int($0.index)] }
        guard members.contains(where: { self.mayBeReady($0) }) else { return }
        let name = self.topology.regions[region].name
        let deadline = self.loop.now + 3_000_000_000
        while self.loop.now < deadline {
            if case .success(let answer) = await self.http.send(.status(of: self.ports.gateway)) {
                let regions = answer.json?["regions"]?.array ?? []
                let nodes = regions.first { $0["region"]?.string == name }?["nodes"]?.array ?? []
                if nodes.contains(where: { $0["health"]?.string == "healthy" }) { return }
            }
            await self.loop.sleep(milliseconds: 10)
        }
    }

    private func tell(_ event: GatewayKeeper.Event) {
        switch event {
        case .ended(let end):
            var text = self.style.red("the gateway exited: \(end.how)")
            if end.inARow > 1 { text += ", \(end.inARow) times in a row" }
            let pause = end.pause == 0 ? "now" : "in \(Figures.duration(end.pause))"
            self.note(
                text + "; restarting \(pause)" + self.tail(self.directory.gatewayLog)
            )
        case .cannotStart(let error):
            self.note(self.style.red(error.message) + "\n  " + error.hint, .gateway)
        case .servesAgain(let elapsed, let end):
            self.note("the gateway is back after \(Figures.duration(elapsed))", .gateway)
            MainLoop.start {
                await self.remark(
                    "note",
                    "the gateway exited (\(end.how)) and was restarted; requests in flight have "
                        + "unknown outcomes"
                )
            }
        case .historyEnded(let reason):
            self.note(
                self.style.red("history recording stopped: ")
                    + "\(reason); requests are still served"
            )
        }
        self.saveState()
    }
}
