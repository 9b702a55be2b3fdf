import CommandKit
import EventLoop
import Fleet
import NodeHost
import Primitives
import Topology

/// `atoll node`: one replica node, until it is told to stop.
enum NodeCommand {
    static let all = CommandSpec.all(
        in: """
            (node): run one replica node ("atoll up" starts these)
            --topology FILE: the topology; needed
            --node NAME: which of its nodes; needed
            --data FOLDER: where its data lives; needed
            --bootstrap: first start of a new cluster, or of a node that joins one
            --cluster NAME: the cluster's name (default atoll)
            --charter FILE: the cluster's charter: the numbers of its regions and nodes
            --record FOLDER: write a part of a recording, behind what is there
            --recording ID: what all its parts say in their first line
            --replication DELAY: as for "atoll up"
            --time FACTOR: as for "atoll up"
            --traces ADDRESS: as for "atoll up"
            --functions FOLDER: where functions of triggers are defined by name
            --together: all nodes were dead: elect at once, and replicate only when told to
            --vault FOLDER: where archives and backups are kept
            --cluster-key FILE: by which nodes know each other, where the inside is closed
            --storage-keys FILE: what its data are encrypted with, where the topology says so
            --listen ADDRESS: where other hosts are let in, if the topology names any
            --founding NAME: only nodes that have the same are of its cluster
            --clock-origin NS: added to the monotonic clock, so that hosts have the same
            --last-start N: refuse data that count fewer starts and stops
            --die-with-parent: end when standard input closes
            \(CommonOptions.offset)
            $ atoll node --topology t.yaml --node us-east-1-a --data /tmp/a --bootstrap # by hand
            """
    )

    static func run(_ command: ParsedCommand, _ console: Console) throws(UsageError) -> Int32 {
        var options = NodeOptions(
            topology: try command.required("--topology"),
            node: try command.required("--node"),
            data: try command.required("--data")
        )
        if let cluster = command.value("--cluster") { options.cluster = cluster }
        options.build = Program.own.build
        options.bootstraps = command.has("--bootstrap")
        options.startsTogether = command.has("--together")
        options.portOffset = try command.portOffset()
        options.diesWithParent = command.has("--die-with-parent")
        options.applyLog = command.value("--record").map { Recording($0).part(of: options.node) }
        options.recording = command.value("--recording")
        options.charter = command.value("--charter")
        options.functions = command.value("--functions")
        options.vault = command.value("--vault")
        options.clusterKey = command.value("--cluster-key")
        options.storageKeys = command.value("--storage-keys")
        options.time = try command.timeScale()
        options.traces = try command.traces()
        options.lastStart = command.value("--last-start").flatMap { UInt32($0) } ?? 0
        options.address = command.value("--listen").flatMap { ListenAddress($0) } ?? .every
        options.founding = command.value("--founding") ?? ""
        options.clockOrigin = command.value("--clock-origin").flatMap { UInt64($0) } ?? 0
        if let text = command.value("--replication") {
            do throws(QuantityError) {
                options.replicationDelay = try ReplicationDelay(text: text)
            } catch {
                throw UsageError(
                    "--replication \(text) is not understood",
                    hint: "For example: --replication 400ms"
                )
            }
        }
        do throws(NodeHostError) {
            try NodeHost.run(options)
            return ExitCode.done
        } catch {
            console.error(
                error.description,
                hint: error.isDamage
                    ? "Begin it anew while others run: atoll fault restart \(options.node) --wipe"
                    : "Nodes are started by: atoll up"
            )
            return error.isDamage ? ExitCode.damagedData : ExitCode.failed
        }
    }
}
