import NodeCore
import PITRArchive
import PartitionStore
import Primitives
import RaftGroups

/// A backup store whose appends take time, may fail halfway, and are torn by a crash.
struct SimulatedBackupStore {
    private struct PendingAppend {
        var write: ArchiveWrite
        var machine: Int
        var processEpoch: UInt32
    }

    /// The archives of all regions by id, which nodes never create.
    var archives: [UInt64: MemoryBackupStore] = [:]
    var appendTime: Nanoseconds = 0
    var failedPercent: UInt64 = 0
    private var random: SplitMix64
    private var appends: [Int: PendingAppend] = [:]
    private var count = 0

    init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

    /// - Returns: the append's number, and how long it takes.
    mutating func beginAppend(_ write: ArchiveWrite, on machine: SimulatedMachine) -> (
        Int, Nanoseconds
    ) {
        self.count += 1
        self.appends[self.count] = PendingAppend(
            write: write,
            machine: machine.index,
            processEpoch: machine.processEpoch
        )
        return (self.count, self.random.next(below: self.appendTime + 1))
    }

    /// - Returns: The completion event and its recipient, or nil if the process has died.
    mutating func finishAppend(_ number: Int, machines: [SimulatedMachine]) -> (
        NodeEvent, SimulatedMachine
    )? {
        let append = self.appends.removeValue(forKey: number)!
        let (write, machine) = (append.write, machines[append.machine])
        let isAlive = machine.processEpoch == append.processEpoch
        var bytes = write.bytes[...]
        var failure: String?
        if !isAlive || self.random.randomBool(self.failedPercent, outOf: 100) {
            failure = "No space left on device"
            // Sometimes all bytes are written and only the sync fails.
            bytes = bytes.prefix(self.random.nextInt(below: bytes.count * 5 / 4))
        }
        let backupStore = self.archives[write.archive]
        if write.isFirst { backupStore?.files[write.file] = [] }
        if backupStore?.files[write.file]?.append(contentsOf: bytes) == nil {
            failure = "No such file or directory"
        }
        let end = ArchiveEvent.written(
            write.file.partition,
            sequence: write.sequence,
            failure: failure
        )
        return isAlive ? (.archive(end), machine) : nil
    }
}

extension SimulatedCluster {
    /// Requests that a region's leaders bring an archive up to a given time.
    ///
    /// - Returns: The reports of the responsive nodes that know the archive.
    @discardableResult
    func flushArchive(_ archive: UInt64, in region: Int, to time: WallTime) -> [(
        SimulatedMachine, ArchiveReport
    )] {
        self.machines(in: region).compactMap { machine in
            guard machine.isRunnable, let report = machine.process?.loop.archiveReport(for: archive)
            else { return nil }
            self.enqueue(.archive(.wanted(archive: archive, time)), to: machine)
            return (machine, report)
        }
    }
}
