public import CommandKit
public import Topology

extension StartCommand {
    /// Returns this command line with a free port offset.
    public func commandWithFreePorts(_ topology: Topology, beyond offset: Int) -> String {
        self.commandLine(adding: [Self.freePortOffsetOption(topology, beyond: offset)])
    }

    /// Returns this command line with a new name and free ports, to run beside an existing cluster.
    public func commandForSecondCluster(_ cluster: String, topology: Topology, offset: Int)
        -> String
    {
        let start = cluster.prefix(TopologyLimits.clusterNameBytesMax - 3)
        let name = (2...99).lazy.map { "\(start)-\($0)" }.first {
            !Files.exists(ClusterDirectory(cluster: $0).path)
        }
        return self.commandLine(
            without: Self.dataResetOptions,
            adding: [
                ("--cluster", name ?? "NAME"), Self.freePortOffsetOption(topology, beyond: offset),
            ]
        )
    }

    private static func freePortOffsetOption(
        _ topology: Topology,
        beyond offset: Int
    ) -> (name: String, value: String) {
        let free = ClusterPorts.findFreeOffset(topology, from: offset + 1_000)
        return ("--port-offset", free.map { "\($0)" } ?? "N")
    }
}
