public import ClusterFiles
public import CommandKit
public import ControlAPI

/// The processes of one DAX cluster, with their status at the latest poll.
@MainLoop public final class DaxCluster {
    public private(set) var plan: DaxClusterLayout
    public private(set) var nodes: [DaxProcess]
    /// Counts the plan changes that running processes must reload.
    public private(set) var revision = 0

    init(_ plan: DaxClusterLayout) {
        self.plan = plan
        self.nodes = plan.nodes.map { DaxProcess($0) }
    }

    /// Adopts a new plan, and returns the processes that it drops.
    public func applyLayout(_ plan: DaxClusterLayout) -> [DaxProcess] {
        guard plan != self.plan else { return [] }
        let former = self.nodes
        self.plan = plan
        self.revision += 1
        self.nodes = plan.nodes.map { node in
            let process = former.first { $0.name == node.name } ?? DaxProcess(node)
            process.node = node
            return process
        }
        return former.filter { old in !self.nodes.contains { $0 === old } }
    }

    /// The node that claims to be the primary; if several do, the one with the highest term.
    public var primary: DaxProcess? {
        self.nodes.filter { $0.status?.role == "primary" }.max {
            $0.status?.term ?? 0 < $1.status?.term ?? 0
        }
    }

    /// Whether a node has loaded the current plan and follows the primary.
    public func isServing(_ node: DaxProcess) -> Bool {
        node.revision == self.revision && node.primary != nil
            && node.primary == self.primary?.node.index
    }

    public var status: DaxClusterStatus {
        var status = self.plan.status
        (status.primary, status.nodes) = (self.primary?.name, self.nodes.map(\.report))
        return status
    }

    public var state: ClusterState.DaxCluster {
        ClusterState.DaxCluster(
            name: self.plan.name,
            region: self.plan.region,
            port: self.plan.port,
            nodes: self.nodes.map {
                ClusterState.Node(
                    name: $0.name,
                    region: self.plan.region,
                    zone: $0.node.zone,
                    port: $0.port,
                    pid: $0.pid
                )
            }
        )
    }
}
