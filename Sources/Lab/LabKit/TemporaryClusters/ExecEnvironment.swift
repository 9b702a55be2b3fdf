import CommandKit
import EventLoop
import OperatingSystem
public import Topology

/// Builds the environment of the command that `atoll exec` runs.
struct ExecEnvironment {
    let topology: Topology
    let state: ClusterState
    let keepsCredentials: Bool

    private let inherited = ClientEnvironment.current

    /// The variables for a cluster in `root`, which also has `atoll` in its folder `bin`.
    func makeEnvironment(root: String) -> ClientEnvironment {
        let access = ClusterClientCredentials(
            self.topology.security,
            directory: self.state.directory,
            read: readFileBytes
        )
        let result = access.makeEnvironment(
            from: self.inherited,
            address: access.endpointURL(port: self.state.gatewayPort),
            region: self.topology.region(self.topology.defaultRegion).name,
            keepsCredentials: self.keepsCredentials
        )
        return result.addingLoopbackToNoProxy.settingVariables([
            "ATOLL_DIR": root, "PATH": "\(root)/bin:\(self.inherited.searchPath)",
        ])
    }
}

extension ClientEnvironment {
    /// `PATH`, or the C library's default.
    var searchPath: String { self["PATH"] ?? "/bin:/usr/bin" }

    /// A proxy cannot reach this machine's loopback address.
    public var addingLoopbackToNoProxy: ClientEnvironment {
        func proxyVariable(_ name: String) -> String? {
            [self[name], self[name.uppercased()]].compactMap { $0 }.first { !$0.isEmpty }
        }
        let hasProxy = ["http_proxy", "https_proxy", "all_proxy"].contains {
            proxyVariable($0) != nil
        }
        guard hasProxy, proxyVariable("no_proxy") != "*" else { return self }
        let hosts = (proxyVariable("no_proxy") ?? "localhost") + ",127.0.0.1"
        return self.settingVariables(["no_proxy": hosts, "NO_PROXY": hosts])
    }
}
