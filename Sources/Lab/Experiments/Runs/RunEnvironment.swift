import ClusterFiles
import CommandKit
import EventLoop
import LabKit
import OperatingSystem
import Services
import Topology

/// The environment variables of the processes that a run starts.
@MainLoop struct RunEnvironment {
    /// The environment of the program under test, which uses the global endpoint if there is one.
    let program: ClientEnvironment
    /// The environment of services, and of setup and step commands.
    let commands: ClientEnvironment
    /// The environment of Lambda functions, which never get the user's credentials.
    ///
    /// It has no adapters, because the functions' runtimes guard their own sockets.
    let functions: ClientEnvironment
    /// Whether the cluster requires an access key and the user's environment has none for it.
    let isKeyMissing: Bool
    let topology: Topology

    init(
        _ plan: ExperimentPlan,
        _ state: ClusterState,
        _ directory: RunDirectory,
        clustersRoot: String,
        application: RunningApplication?,
        adapters: RunAdapters?
    ) {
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
        // The shell's region is for the user's real account, unless this cluster has it too.
        let inherited = ["AWS_REGION", "AWS_DEFAULT_REGION"]
            .filter { name in !state.regions.contains { $0.name == own[name] } }
            .reduce(own) { $0.removingVariable($1) }
        let providers = application?.providerVariables(in: region) ?? [:]
        let runVariables = plan.parameters.merging(application?.variables ?? [:]) { $1 }
            .merging(providers) { $1 }
            .merging([
                // The program's `atoll` commands must find this cluster from any folder.
                "ATOLL_DIR": clustersRoot,
                "ATOLL_CLUSTER": state.name,
                TableStepExecutor.variable: Files.absolutePath(directory.tablesInUse),
                "ATOLL_RUN_DIR": Files.absolutePath(directory.files),
            ]) { $1 }

        func make(keepsCredentials: Bool, adapters: RunAdapters?) -> ClientEnvironment {
            var granted = access.makeEnvironment(
                from: inherited,
                address: address,
                region: region,
                keepsCredentials: keepsCredentials
            ).addingLoopbackToNoProxy
            for api in ["CLUSTER", "CONTROL_CONFIG"] {
                granted = granted.merging(["AWS_ENDPOINT_URL_ROUTE53_RECOVERY_" + api: address])
            }
            let path = adapters?.searchPath ?? own["PATH"] ?? ""
            let result = granted.merging(runVariables).merging(["PATH": "\(path):\(folder)"])
            return adapters?.addVariables(to: result) ?? result
        }
        // Even with the user's credentials, a step must not disable a real key.
        func addingKMS(to environment: ClientEnvironment) -> ClientEnvironment {
            let name = "AWS_ENDPOINT_URL_KMS"
            return environment.merging([name: environment[name] ?? address])
        }

        let shared = make(keepsCredentials: plan.keepsCredentials, adapters: adapters)
        let port = plan.isRouted ? state.globalPort ?? state.gatewayPort : state.gatewayPort
        self.program = shared.movingDynamoDB(to: access.endpointURL(port: port))
        self.commands = addingKMS(to: shared)
        self.functions = addingKMS(to: make(keepsCredentials: false, adapters: nil))
        self.isKeyMissing = access.isKeyMissing(in: own)
    }
}
