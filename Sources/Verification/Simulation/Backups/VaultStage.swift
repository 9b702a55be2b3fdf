import NodeCore
import PITRArchive
import PartitionStore
import Primitives
import RaftGroups

/// The vault as nodes meet it: appends take time, may fail half-way, and are torn by a crash.
struct VaultStage {
    private struct Append {
        var write: ArchiveWrite
        var machine: Int
        var life: UInt32
    }

    /// By archive, of all regions; nodes make none.
    var archives: [UInt64: MemoryVault] = [:]
    var appendTime: Nanoseconds = 0
    var failedPercent: UInt64 = 0
    private var random: SplitMix64
    private var appends: [Int: Append] = [:]
    private var count = 0

    init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

    /// - Returns: the append's number, and how long it takes.
    mutating func begin(_ write: ArchiveWrite, on machine: Machine) -> (Int, Nanoseconds) {
        self.count += 1
        self.appends[self.count] = Append(write: write, machine: machine.index, life: machine.life)
        return (self.count, self.random.below(self.appendTime + 1))
    }

    /// - Returns: what to tell whom; nil when the process has died meanwhile.
    mutating func end(_ number: Int, _ machines: [Machine]) -> (Event, Machine)? {
        let append = self.appends.removeValue(forKey: number)!
        let (write, machine) = (append.write, machines[append.machine])
        let isAlive = machine.life == append.life
        var bytes = write.bytes[...]
        var failure: String?
        if !isAlive || self.random.chance(self.failedPercent, outOf: 100) {
            failure = "No space left on device"
            // Now and then all of it is there, and only its sync has failed.
            bytes = bytes.prefix(self.random.number(below: bytes.count * 5 / 4))
        }
        let vault = self.archives[write.archive]
        if write.isFirst { vault?.files[write.file] = [] }
        if vault?.files[write.file]?.append(contentsOf: bytes) == nil {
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

extension World {
    /// Has the leaders of a region bring an archive up to a moment.
    ///
    /// - Returns: what the nodes say that answer, and know the archive.
    @discardableResult
    func urge(_ archive: UInt64, in region: Int, to moment: WallTime) -> [(Machine, ArchiveReport)]
    {
        self.machines(in: region).compactMap { machine in
            guard machine.turns, let report = machine.process?.loop.report(onArchive: archive)
            else { return nil }
            self.put(.archive(.wanted(archive: archive, moment)), to: machine)
            return (machine, report)
        }
    }
}
