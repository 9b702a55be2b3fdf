import ClusterFiles
import CommandKit
import DynamoAPI
import EventLoop
import Gateway
import Primitives
import SkippingClock
import Topology

/// `atoll gateway`: serves the endpoints of all regions until it is stopped.
enum GatewayCommand {
    static let all = CommandSpec.parse(
        """
        (gateway): run the gateway ("atoll up" starts it)
        --topology FILE: the topology (required)
        --record FOLDER: append to the recording in FOLDER
        --recording ID: the ID in the header of each file of the recording
        --listen ADDRESS: as for "atoll up"
        --traces ADDRESS: as for "atoll up"
        --trace-share PERCENT: as for "atoll up"
        --global-endpoint VALUE: as for "atoll up"
        (--local ORIGINS): as for "atoll up"
        (--separate-databases): as for "atoll up"
        (--like EMULATOR): as for "atoll up"
        (--delay-indexes): as for "atoll up"
        (--extra-port PORT): as for "atoll up"
        --routes JSON: which regions are switched off, and whether health checks run
        --endpoints JSON: endpoint faults that are active at startup
        --request-rules JSON: request faults that are active at startup
        --keys FILE: users, roles and access keys, if signatures are checked
        --audit FILE: the audit log, if the topology enables it
        --certificates FOLDER: where TLS certificates are stored or created
        --charter FILE: the membership file, with the IDs of regions and nodes
        --die-with-parent: exit when standard input closes
        \(CommonOptions.offset)
        $ atoll gateway --topology t.yaml # the gateway by hand
        """
    )

    static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        let files = ConfigurationFiles(
            topology: try command.requiredOption("--topology"),
            membership: command.optionValue("--charter"),
            portOffset: try command.parsePortOffset(),
            routing: command.optionValue("--global-endpoint")
        )
        let traces = try command.parseTraceSettings()
        let (topology, first) = try files.read()
        var configuration = first
        configuration.traces = traces
        configuration.local = DynamoDBLocalCommand.makeLocalEndpoint(
            for: command,
            topology: topology
        )
        configuration.emulation = try EmulationSettings(command, topology)
        configuration.extraPort = try command.parsePort("--extra-port")
        configuration.servesAnyRegion = topology.servesAnyRegion
        if topology.servesAnyRegion, topology.nodes.count == 1 {
            // Tools for DynamoDB Local take an open port to mean that the server is ready.
            configuration.limits.startupGrace = .seconds(10)
        }
        configuration.hosts = topology.hostsByPort(portOffset: files.portOffset)
        configuration.isClosedInside = topology.security.inside == .closed
        if topology.security.tls != .off {
            configuration.certificates = command.optionValue("--certificates") ?? "tls"
        }
        configuration.reload = { () throws(GatewayError) in
            do throws(ClusterError) {
                return try files.read().configuration
            } catch {
                throw .malformed(error.message)
            }
        }
        let history = HistoryRecordingFiles(for: command).map { recording in
            HistorySettings(
                file: recording.clients,
                recording: command.optionValue("--recording"),
                topology: topology.name,
                regions: first.namesByRank
            )
        }
        if let address = command.optionValue("--listen").flatMap({ ListenAddress($0) }) {
            configuration.address = address
        }
        SharedClock.current?.checkMessagesOfThisThread()
        try self.serve(
            configuration,
            history: history,
            security: topology.security,
            command: command
        )
        return ExitCode.success
    }

    /// The files that define the gateway's regions and nodes.
    private struct ConfigurationFiles {
        var topology: String
        var membership: String?
        var portOffset: Int
        var routing: String?

        /// Reads the topology with the membership's ids, by which timestamps identify regions.
        func read() throws(ClusterError) -> (
            topology: Topology, configuration: GatewayConfiguration
        ) {
            let topology: Topology
            let membership: ClusterMembership
            do throws(TopologyError) {
                // A cluster keeps its topology's file in a folder of the cluster's name.
                let folder = self.topology.split(separator: "/").dropLast().last.map { String($0) }
                var file = try Topology.load(nameOrPath: self.topology, defaultName: folder)
                if let routing {
                    file = try file.overridingRouting(with: routing, checksRegions: false)
                }
                let stored = try self.membership.map { (path) throws(TopologyError) in
                    try ClusterMembership.load(path: path)
                }
                membership = stored ?? ClusterMembership(bootstrapping: file, cluster: file.name)
                topology = file.withMembership(membership)
            } catch {
                throw ClusterError(
                    error.description,
                    hint: "Check a file: atoll topology check FILE"
                )
            }
            let ports = try ClusterPorts.makeValidated(topology, offset: self.portOffset)
            return (
                topology,
                GatewayCommand.makeConfiguration(
                    topology: topology,
                    membership: membership,
                    ports: ports
                )
            )
        }
    }

    private static func serve(
        _ configuration: GatewayConfiguration,
        history: HistorySettings?,
        security: SecuritySettings,
        command: ParsedCommand
    ) throws(ClusterError) {
        do throws(GatewayError) {
            var configuration = configuration
            if let faults = command.optionValue("--endpoints") {
                try configuration.setFaults(faults)
            }
            if let rules = command.optionValue("--request-rules") {
                try configuration.setRequestRules(rules)
            }
            if let orders = command.optionValue("--routes") {
                try configuration.routes?.setRoutingControls(json: orders)
            }
            try GatewayProcess.run(
                configuration,
                recorder: { (loop) throws(LoopError) in
                    guard let history else { return nil }
                    return try HistoryRecorder(history, on: loop)
                },
                authenticator: { (loop) throws(LoopError) in
                    guard security.inspectsRequests else { return nil }
                    return try IAMAuthenticator(
                        security,
                        keysFile: command.optionValue("--keys") ?? "keys.json",
                        auditFile: command.optionValue("--audit") ?? "audit.jsonl",
                        on: loop
                    )
                },
                diesWithParent: command.hasOption("--die-with-parent")
            )
        } catch {
            throw ClusterError(error.message, hint: "Try other ports: --port-offset 1000")
        }
    }

    /// Builds the configuration with the default region first, which also serves unsigned requests.
    private static func makeConfiguration(
        topology: Topology,
        membership: ClusterMembership,
        ports: ClusterPorts
    ) -> GatewayConfiguration {
        let others = topology.presentRegions.filter { $0.id != topology.defaultRegion }
        let regions = [topology.region(topology.defaultRegion)] + others
        var configuration = GatewayConfiguration(
            port: ports.gateway,
            regions: regions.map { region in
                GatewayConfiguration.Region(
                    name: region.name,
                    port: ports.regions[Int(region.id.rank)],
                    nodes: region.nodes.map { id in
                        GatewayConfiguration.Node(
                            name: topology.node(id).name,
                            port: ports.clients[Int(id.index)],
                            isLeaving: !membership.nodes[Int(id.index)].stays
                        )
                    }
                )
            }
        )
        configuration.namesByRank = topology.regions.map(\.name)
        configuration.servicesPort = ports.control
        configuration.routes = topology.routing.map {
            .init($0, regions: topology.routedRegions, port: ports.global, dnsPort: ports.dns)
        }
        func operationTargets(where isMeant: (ServiceOperation) -> Bool) -> Set<[UInt8]> {
            Set(OperationRegistry.all.filter(isMeant).map { Array($0.target.utf8) })
        }
        configuration.operations = OperationNamesByKind(
            reads: operationTargets { $0.accessKind == .read },
            writes: operationTargets { $0.accessKind == .write },
            statements: operationTargets { $0.capacity == .statements }
        )
        configuration.operations.backups = operationTargets(
            where: OperationRegistry.backupServiceOperations.contains
        )
        return configuration
    }
}
