public import Journaling
public import NodeCore
import PartitionStore
public import Primitives

/// The process, the disk and the clock of one simulated node.
public final class Machine {
    /// Boxed: a node cannot be copied, and a dead process has none.
    public final class Process {
        @exclusivity(unchecked) public internal(set) var loop: NodeLoop
        @exclusivity(unchecked) public private(set) var storage: NodeStorage
        /// The version of the catalog whose invariants were checked last.
        @exclusivity(unchecked) var checkedCatalog: UInt64?

        init(_ settings: NodeSettings, _ storage: NodeStorage, now: Instant) throws(StoreError) {
            self.storage = storage
            self.loop = NodeLoop(try Node(settings: settings, storage: storage, now: now))
        }

        /// Goes on as another node, on a disk of its own.
        func replace(
            _ settings: NodeSettings,
            _ storage: NodeStorage,
            now: Instant
        ) throws(StoreError) {
            self.loop.replace(try Node(settings: settings, storage: storage, now: now))
            self.storage = storage
            self.checkedCatalog = nil
        }
    }

    public let index: Int
    let id: NodeID
    public let region: RegionID
    @exclusivity(unchecked) var disk: Disk
    @exclusivity(unchecked) public internal(set) var clock: WallClock
    /// Nil while the process is dead.
    @exclusivity(unchecked) public internal(set) var process: Process?
    /// What the identity on the disk says; zero for an empty disk.
    @exclusivity(unchecked) public internal(set) var incarnation: UInt32 = 1
    /// Starts of the process so far; entries planned for an earlier one do nothing.
    @exclusivity(unchecked) var life: UInt32 = 0
    /// Reasons why the process is down; it is started when none is left.
    @exclusivity(unchecked) var downReasons = 0
    @exclusivity(unchecked) var pauses = 0
    /// A turn waits for its sync; nothing else happens in the process meanwhile.
    @exclusivity(unchecked) var isSyncing = false
    /// What arrived since the last turn.
    @exclusivity(unchecked) var inbox = Deque<Event>()
    @exclusivity(unchecked) var isTurnPlanned = false
    /// When the next tick is planned; agenda entries for other times are obsolete.
    @exclusivity(unchecked) var tickAt: Instant = .distantFuture
    /// The planned ticks that the machine's processes have received.
    @exclusivity(unchecked) public internal(set) var tickCount: UInt64 = 0
    @exclusivity(unchecked) var busyUntil: Instant = .zero
    /// What each sync takes in addition, while the disk is slow.
    @exclusivity(unchecked) var slowness: Nanoseconds = 0
    /// The turn's commit failed; streams are closed until one succeeds.
    @exclusivity(unchecked) var isSuspended = false
    /// Clients' requests that wait here, oldest first.
    @exclusivity(unchecked) var requests: [UInt64] = []
    /// What the gateway of the region knows: whom fewer hear gets no requests.
    @exclusivity(unchecked) var hearing = Hearing.byAll
    /// When the gateway last saw it answer.
    @exclusivity(unchecked) var pausedSince: Instant?
    /// Its store could not be read: an operator has to replace the disk.
    @exclusivity(unchecked) var failure: StoreError?

    init(index: Int, region: RegionID, disk: Disk, clock: WallClock) {
        self.index = index
        self.id = NodeID(UInt16(index))
        self.region = region
        self.disk = disk
        self.clock = clock
    }

    var hasFailed: Bool { self.failure != nil }
    public var isAlive: Bool { self.process != nil }
    public var isPaused: Bool { self.pauses > 0 }
    /// The process is there and its loop turns.
    var turns: Bool { self.process != nil && self.pauses == 0 && !self.isSyncing }
}
