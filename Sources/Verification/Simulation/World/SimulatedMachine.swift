public import Journaling
public import NodeCore
import PartitionStore
public import Primitives

/// The process, the disk and the clock of one simulated node.
public final class SimulatedMachine {
    /// A running node, boxed because a node is noncopyable.
    public final class Process {
        @exclusivity(unchecked) public internal(set) var loop: NodeEventLoop
        @exclusivity(unchecked) public private(set) var storage: NodeStorage
        /// The version of the catalog whose invariants were checked last.
        @exclusivity(unchecked) var checkedCatalog: UInt64?

        init(_ settings: NodeSettings, _ storage: NodeStorage, now: Instant) throws(StoreError) {
            self.storage = storage
            self.loop = NodeEventLoop(try Node(settings: settings, storage: storage, now: now))
        }

        /// Continues as a new node with its own storage.
        func replaceNode(
            settings: NodeSettings,
            storage: NodeStorage,
            now: Instant
        ) throws(StoreError) {
            self.loop.replaceNode(with: try Node(settings: settings, storage: storage, now: now))
            self.storage = storage
            self.checkedCatalog = nil
        }
    }

    public let index: Int
    let id: NodeID
    public let region: RegionID
    @exclusivity(unchecked) var disk: SimulatedDisk
    @exclusivity(unchecked) public internal(set) var clock: WallClock
    /// The running process, or nil while it is dead.
    @exclusivity(unchecked) public internal(set) var process: Process?
    /// The incarnation stored on the disk, or zero for an empty disk.
    @exclusivity(unchecked) public internal(set) var incarnation: UInt32 = 1
    /// Increases with each start and death, which invalidates events scheduled for an earlier
    /// process.
    @exclusivity(unchecked) var processEpoch: UInt32 = 0
    /// The number of reasons that keep the process down; it starts at zero.
    @exclusivity(unchecked) var downReasons = 0
    @exclusivity(unchecked) var pauses = 0
    /// A turn waits for its sync; nothing else happens in the process meanwhile.
    @exclusivity(unchecked) var isSyncing = false
    /// The events that arrived since the last turn.
    @exclusivity(unchecked) var inbox = Deque<NodeEvent>()
    @exclusivity(unchecked) var isTurnPlanned = false
    /// The time of the next tick; queued ticks for other times are obsolete.
    @exclusivity(unchecked) var tickAt: Instant = .distantFuture
    /// The planned ticks that the machine's processes have received.
    @exclusivity(unchecked) public internal(set) var tickCount: UInt64 = 0
    @exclusivity(unchecked) var busyUntil: Instant = .zero
    /// The additional duration of each sync while the disk is slow.
    @exclusivity(unchecked) var extraSyncDelay: Nanoseconds = 0
    /// The turn's commit failed; streams are closed until one succeeds.
    @exclusivity(unchecked) var isSuspended = false
    /// Clients' requests that wait here, oldest first.
    @exclusivity(unchecked) var requests: [UnansweredRequest] = []
    /// The gateway's view of how many peers reach this node; only the best-connected get requests.
    @exclusivity(unchecked) var reachability = NodeReachability.byAll
    /// The time at which the process was paused, if it is.
    @exclusivity(unchecked) var pausedSince: Instant?
    /// The error that made the store unreadable, until an operator replaces the disk.
    @exclusivity(unchecked) var failure: StoreError?

    init(index: Int, region: RegionID, disk: SimulatedDisk, clock: WallClock) {
        self.index = index
        self.id = NodeID(UInt16(index))
        self.region = region
        self.disk = disk
        self.clock = clock
    }

    var hasFailed: Bool { self.failure != nil }
    public var isAlive: Bool { self.process != nil }
    public var isPaused: Bool { self.pauses > 0 }
    /// Whether the process is alive and neither paused nor syncing.
    var isRunnable: Bool { self.process != nil && self.pauses == 0 && !self.isSyncing }
}
