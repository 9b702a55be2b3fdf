public import ClusterFiles
public import CommandKit
public import EventLoop
public import Primitives
public import Tracing

/// The options of `atoll up`.
public struct SupervisorOptions: Sendable {
    public var cluster: String
    /// The membership under which the stored data continues, or a new cluster begins.
    public var startupPlan: StartupPlan
    /// The lock on the cluster's directory.
    public var lock: DirectoryLock
    /// The command line of this start.
    public var start: StartCommand
    public var portOffset: Int
    /// The text of the topology, which its file may no longer hold.
    public var topologyText: [UInt8] = []
    /// This binary, which the gateway runs too, and the nodes until they are upgraded.
    public var program = AtollBinary.ownPath
    /// Where the history is recorded, as an absolute path.
    public var recording: HistoryRecordingFiles?
    /// The address on which clients can connect.
    public var address = ListenAddress.loopback
    /// Whether everything ends when standard input closes.
    public var diesWithParent = false
    /// The `global-endpoint` setting, which overrides the topology file.
    public var routing: String?
    /// The time scale, which overrides the topology file.
    public var timeScale: TimeScale?
    /// Where gateway and nodes send spans.
    public var traces: TraceSettings?
    /// Whether `--immediate` overrides the topology file.
    public var isImmediate = false
    /// The options that `atoll local` passes on to the gateway; empty for any other start.
    public var localArguments: [String] = []
    /// Whether a node that crashes is restarted instead of staying down.
    public var restartsNodes = false
    /// Whether the supervisor measures outages; an experiment measures its own.
    public var measuresOutages = true
    /// How long a process has to exit before it is killed.
    public var graceMilliseconds: UInt64 = 5_000
    public var readyMilliseconds: UInt64 = 60_000

    public init(
        cluster: String,
        startupPlan: StartupPlan,
        lock: DirectoryLock,
        start: StartCommand,
        portOffset: Int
    ) {
        (self.cluster, self.startupPlan, self.lock) = (cluster, startupPlan, lock)
        (self.start, self.portOffset) = (start, portOffset)
    }
}
