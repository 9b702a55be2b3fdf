public import CommandKit
import EventLoop
import Glibc
import TLS
import Topology

/// `atoll agent`: what systemd, Compose or Kubernetes run on a host, once for each node.
public enum AgentCommand {
    public static let all = CommandSpec.all(
        in: """
            agent: keep one node on this host, for "atoll up --attach" elsewhere
            TOPOLOGY: a file that names hosts, the same on all; \(HostsKey.variable) is their key
            --node NAME: which of its nodes
            --host NAME: or the one that has this host
            --data FOLDER: its own folder; it keeps FOLDER/ready while the node serves; needed
            --listen ADDRESS: where it and its node let in who has the key (default 0.0.0.0)
            --heal-after DURATION: undo faults when their supervisor is so long gone (default 60s)
            --port-offset N: add N to every port of the topology, as on all other hosts
            $ atoll agent three-hosts --node us-east-1-a --data /var/lib/atoll/a # on its host
            = it was told to stop
            = its node has ended, or could not be started
            """
    )

    public static func run(_ command: ParsedCommand) throws -> Int32 {
        let settings = try AgentSettings(command)
        guard let path = command.value("--data") else {
            throw ClusterError("an agent needs a folder", hint: "Say --data FOLDER.")
        }
        raiseFileDescriptorLimit()
        // What only the key may read over the network is no other user's to read here.
        umask(0o077)
        let failure = try FleetLoop.run { await self.keep(settings, in: path, on: $0) }
        if let failure { throw failure }
        return ExitCode.done
    }

    /// - Returns: why it has ended, unless it was told to.
    @FleetLoop private static func keep(
        _ settings: AgentSettings,
        in path: String,
        on loop: EventLoop
    ) async -> ClusterError? {
        do throws(TLSError) {
            loop.hostBook = try HostsKey.book(of: settings.hosts, listensAt: settings.address)
        } catch {
            return ClusterError(error.message, hint: "")
        }
        do throws(ClusterError) {
            let (name, topology) = (settings.node.name, settings.topology)
            let folder = try AgentFolder(path, for: name, of: topology, text: settings.text)
            try await Agent(settings, folder, on: loop).run()
            return nil
        } catch {
            return error
        }
    }
}
