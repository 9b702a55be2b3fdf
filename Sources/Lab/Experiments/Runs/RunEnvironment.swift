import ClusterFiles
import CommandKit
import EventLoop
import OperatingSystem
import Services
import TemporaryClusters
import Topology

/// The environment variables of the processes that a run starts.
@MainLoop struct RunEnvironment {
    /// The environment of the program under test, which uses the global endpoint if there is one.
    let program: ClientEnvironment
    /// The environment of setup and step commands, which redirects KMS so they cannot disable a
    /// real key.
    let commands: ClientEnvironment
    /// Whether the cluster requires an access key and the user's environment has none for it.
    let isKeyMissing: Bool
    /// Where programs would find credentials that AWS may accept, or nil if there are none.
    let realCredentialSource: String?
    let topology: Topology

    init(
        _ plan: ExperimentPlan,
        _ cluster: TestClusterHandle,
        _ directory: RunDirectory,
        application: RunningApplication?
    ) {
        let state = cluster.state
        // A running cluster's topology overrides the experiment's.
        let file = ClusterDirectory(path: state.directory).topologyFile
        let topology = (try? Topology.load(nameOrPath: file, defaultName: "atoll")) ?? plan.topology
        self.topology = topology
        let access = ClusterClientCredentials(
            topology.security,
            directory: state.directory,
            read: readFileBytes
        )
        let address = access.endpointURL(port: state.gatewayPort)
        let own = ClientEnvironment.current
        let region = plan.topology.region(plan.topology.defaultRegion).name
        let folder = Files.parentDirectory(of: AtollBinary.ownPath)
        // A cluster that checks signatures supplies its own key, which AWS rejects.
        let hasClusterKey = topology.security.signatures == .checked
        var granted = access.addingCredentials(to: own)
        if !plan.keepsCredentials || !plan.functionServices.isEmpty {
            granted = (hasClusterKey ? granted : granted.withDummyKey)
                .withoutCredentialProviders(in: directory.path)
        }
        if !plan.services.isEmpty { granted = granted.addingLoopbackToNoProxy }
        // Without services, a program may bring its own mock of the routing controls.
        for api in ["CLUSTER", "CONTROL_CONFIG"] {
            let name = "AWS_ENDPOINT_URL_ROUTE53_RECOVERY_" + api
            guard own[name] == nil || !plan.services.isEmpty else { continue }
            granted = granted.merging([name: address])
        }
        // The shell's region is for the user's real account, unless this cluster has it too.
        for name in ["AWS_REGION", "AWS_DEFAULT_REGION"]
        where !state.regions.contains(where: { $0.name == own[name] }) {
            granted = granted.removingVariable(name)
        }
        let shared = granted.settingEndpoint(address, region: region)
            .merging(plan.parameters).merging(application?.variables ?? [:])
            .merging(application?.providerVariables(in: region) ?? [:])
            .settingVariables([
                // The program's `atoll` commands must find this cluster from any folder.
                "ATOLL_DIR": cluster.isOwn ? directory.cluster : ClusterDirectory.root,
                TableStepExecutor.variable: Files.absolutePath(directory.tablesInUse),
                "ATOLL_RUN_DIR": Files.absolutePath(directory.files),
                "PATH": "\(own["PATH"] ?? ""):\(folder)",
            ])
        let port = plan.isRouted ? state.globalPort ?? state.gatewayPort : state.gatewayPort
        self.program = shared.settingVariables([
            "AWS_ENDPOINT_URL_DYNAMODB": access.endpointURL(port: port)
        ])
        self.commands = shared.settingVariables([
            "AWS_ENDPOINT_URL_KMS": shared["AWS_ENDPOINT_URL_KMS"] ?? address
        ])
        self.isKeyMissing = access.isKeyMissing(in: own)
        self.realCredentialSource =
            (hasClusterKey ? shared.withDummyKey : shared).realCredentialSource
    }
}
