import ClusterFiles
import CommandKit
import EventLoop
import TemporaryClusters
import Topology

/// The variables of what a run starts.
@MainLoop struct RunEnvironment {
    /// Of the program under test, whose calls of DynamoDB go through a global endpoint if there is
    /// one.
    let program: ClientEnvironment
    /// Of the setup and of steps: a key that they disable must not be one of AWS.
    let commands: ClientEnvironment
    /// The cluster asks for a key, and whoever has started the run had none of it.
    let isKeyLacking: Bool
    /// Where programs would find credentials that AWS may accept, or nil if there are none.
    let realCredentialSource: String?

    init(_ plan: ExperimentPlan, _ cluster: RunCluster, _ directory: RunDirectory) {
        let state = cluster.state
        // One that runs already has its own, whatever the experiment says.
        let file = ClusterDirectory(path: state.directory).topologyFile
        let topology = (try? Topology.load(nameOrPath: file, defaultName: "atoll")) ?? plan.topology
        let door = Admittance(topology.security, directory: state.directory, read: fileBytes)
        let address = door.address(state.gatewayPort)
        let own = ClientEnvironment.current
        let region = plan.topology.region(plan.topology.defaultRegion).name
        let folder = Files.directory(of: Program.ownPath)
        // A cluster that checks signatures supplies its own key, which AWS rejects.
        let hasClusterKey = topology.security.signatures == .checked
        var granted = door.granted(to: own)
        if plan.isIsolated {
            granted = (hasClusterKey ? granted : granted.withDummyKey)
                .withoutCredentialProviders(in: directory.path)
        }
        let shared = granted.pointing(to: address, region: region)
            .setting([
                // Commands of the program mean this cluster, in whichever folder they begin.
                "ATOLL_DIR": cluster.isOwn ? directory.cluster : ClusterDirectory.root,
                Runbook.variable: Files.absolute(directory.tablesInUse),
                "PATH": "\(own["PATH"] ?? ""):\(folder)",
            ])
        let port = plan.isRouted ? state.globalPort ?? state.gatewayPort : state.gatewayPort
        self.program = shared.setting(["AWS_ENDPOINT_URL_DYNAMODB": door.address(port)])
        self.commands = shared.setting([
            "AWS_ENDPOINT_URL_KMS": own["AWS_ENDPOINT_URL_KMS"] ?? address
        ])
        self.isKeyLacking = door.isKeyLacking(in: own)
        self.realCredentialSource =
            (hasClusterKey ? shared.withDummyKey : shared).realCredentialSource
    }
}
