public import CommandKit
import Primitives
public import Redaction
public import ServiceRouting
import Topology

/// One entry of an experiment's `services`.
public struct ServiceSettings: Equatable, Sendable {
    public var name: String
    /// A line for a shell; empty for a service of ``functions``.
    public var command: String
    /// The regions that run a copy.
    public var regions: [String]
    /// The path that returns 2xx or 3xx while a copy can serve; nil if there is none.
    public var healthPath: String?
    /// Replaces ``healthPath`` at the start, for a copy that comes up as an unhealthy standby.
    var readyPath: String?
    public var environment: [String: String] = [:]
    /// Whether a copy that exits by itself starts again, instead of failing the run.
    public var restartsOnExit = false
    var startTimeout: Nanoseconds = .seconds(30)
    /// The working directory, relative to the experiment's.
    public var directory: String?
    /// The ports of a program that ignores `PORT`, by region.
    public var fixedPorts: [String: UInt16] = [:]
    /// Whether copies in other regions may bypass the network by calling a fixed port.
    public var allowsDirectCalls = false
    /// The variables that each get another free port.
    var extraPorts: [String] = []
    /// The queue that the router keeps for each copy; nil without a `capacity`.
    public var capacity: CapacitySettings?
    public var functions: FunctionSettings?
    /// The AWS services that this one emulates, by their names in SDKs, such as `sqs`.
    public var provides: [String] = []
    /// Removes the run's withheld values from the logs of the copies.
    public var redactor = Redactor()

    /// The names of the copies, such as `api@us-east-1`.
    public var copyNames: [String] { self.regions.map { "\(self.name)@\($0)" } }
}

extension ServiceSettings {
    /// Describes a service with the default settings that runs a template's functions.
    public init(name: String, template: String, region: String) {
        self.init(name: name, command: "", regions: [region])
        self.functions = FunctionSettings(source: .template(template))
    }

    /// Returns the working directory, given the experiment's; throws if it is no folder.
    public func resolveDirectory(in base: String) throws(ClusterError) -> String {
        guard let directory = self.directory else { return base }
        let folder = directory.hasPrefix("/") ? directory : base + "/" + directory
        guard Files.isDirectory(folder) else {
            throw ClusterError(
                "cannot start \(self.copyNames.first ?? self.name): \(folder) is not a folder",
                hint: "A service's directory is relative to the experiment file."
            )
        }
        return folder
    }
}
