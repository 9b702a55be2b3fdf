import Journaling
import PartitionStore
import Primitives

/// The files of a simulated disk, in which a journal lies byte for byte.
///
/// What a process wrote is safe from its death at once, and from the loss of power once it is
/// synced. A write under way when either happens is cut short anywhere.
final class DiskFiles: SegmentFiles {
    private struct File {
        var number: UInt64
        var bytes: [UInt8]
        /// Up to where anything of its present life was written.
        var end = 0

        /// Pads the file with zeros up to a size.
        mutating func extend(to size: Int) {
            guard self.bytes.count < size else { return }
            // Sealing a segment appends its index, which should not move the whole file.
            if self.bytes.isEmpty { self.bytes.reserveCapacity(size + size / 8) }
            // `repeatElement` would append byte by byte.
            self.bytes += [UInt8](repeating: 0, count: size - self.bytes.count)
        }

        /// Overwrites bytes inside the file.
        mutating func write(_ source: UnsafeRawBufferPointer, at offset: Int) {
            let end = offset + source.count
            self.bytes.withUnsafeMutableBytes {
                UnsafeMutableRawBufferPointer(rebasing: $0[offset..<end]).copyMemory(from: source)
            }
            self.end = max(self.end, end)
        }
    }

    /// A write that is not certainly on the platter, and what was there before it.
    private struct Unsynced {
        var number: UInt64
        var offset: Int
        var former: [UInt8]
    }

    private struct Sector: Hashable {
        var segment: UInt64
        var number: Int
    }

    private static let sectorBytes = 512
    private static let sparesMax = 2

    @exclusivity(unchecked) private var files: [File] = []
    /// Contents of segments that were given up: their files become those of later ones.
    @exclusivity(unchecked) private var spares: [[UInt8]] = []
    @exclusivity(unchecked) private var unsynced: [Unsynced] = []
    /// When set, writes fail with it.
    @exclusivity(unchecked) var refusal: StoreError?
    /// The next write is cut short behind this share of it, in percent.
    @exclusivity(unchecked) var cutsNextWrite: Int?
    /// Whether what is synced and what is not are told apart.
    private let losesPower: Bool

    init(losesPower: Bool) { self.losesPower = losesPower }

    private func place(_ number: UInt64) -> Int? { self.files.lastIndex { $0.number == number } }

    // MARK: Segments

    func list() -> [UInt64] { self.files.map(\.number) }

    func create(_ number: UInt64, bytes: Int) throws(StoreError) {
        if let refusal = self.refusal { throw refusal }
        self.forget(number)
        var file = File(number: number, bytes: self.spares.popLast() ?? [])
        file.extend(to: bytes)
        self.files.append(file)
    }

    func write(
        _ number: UInt64,
        at offset: Int,
        _ bytes: UnsafeRawBufferPointer
    ) throws(StoreError) {
        if let refusal = self.refusal { throw refusal }
        guard let place = self.place(number) else { throw .io("no segment \(number)") }
        var count = bytes.count
        if let percent = self.cutsNextWrite { count = count * percent / 100 }
        let end = offset + count
        if self.files[place].bytes.count < end { self.files[place].extend(to: end) }
        if self.losesPower {
            let former = Array(self.files[place].bytes[offset..<end])
            self.unsynced.append(Unsynced(number: number, offset: offset, former: former))
        }
        self.files[place].write(UnsafeRawBufferPointer(rebasing: bytes[..<count]), at: offset)
        if self.cutsNextWrite != nil { throw .io("the process died") }
    }

    func sync(_ number: UInt64) {
        guard self.losesPower else { return }
        self.unsynced.removeAll { $0.number == number }
    }

    func read(_ number: UInt64, at offset: Int, count: Int) throws(StoreError) -> [UInt8] {
        guard let place = self.place(number) else { throw .io("no segment \(number)") }
        let size = self.files[place].bytes.count
        guard offset < size else { return [] }
        return Array(self.files[place].bytes[offset..<offset + min(count, size - offset)])
    }

    func remove(_ number: UInt64) {
        guard let place = self.place(number) else { return }
        if self.spares.count < Self.sparesMax { self.spares.append(self.files[place].bytes) }
        self.forget(number)
    }

    private func forget(_ number: UInt64) {
        self.files.removeAll { $0.number == number }
        self.unsynced.removeAll { $0.number == number }
    }

    // MARK: Faults

    /// The kernel has brought everything to the platter.
    func writeBack() { self.unsynced.removeAll() }

    /// Power was lost: of what was not synced each sector has the writes up to some time.
    ///
    /// Often that is about the same for all; but a disk may write in any order.
    func powerLost(_ random: inout SplitMix64) {
        let isOrdered = random.chance(1, outOf: 2)
        let kept = random.below(UInt64(self.unsynced.count + 1))
        var times: [Sector: UInt64] = [:]
        func time(of sector: Sector) -> UInt64 {
            if let known = times[sector] { return known }
            let time =
                isOrdered ? kept + random.below(2) : random.below(UInt64(self.unsynced.count + 1))
            times[sector] = time
            return time
        }
        for (position, write) in self.unsynced.enumerated().reversed() {
            guard let place = self.place(write.number) else { continue }
            var start = 0
            while start < write.former.count {
                // Sectors are whole on the platter, wherever the write began.
                let number = (write.offset + start) / Self.sectorBytes
                let end = min(write.former.count, (number + 1) * Self.sectorBytes - write.offset)
                if position >= time(of: Sector(segment: write.number, number: number)) {
                    let range = write.offset + start..<write.offset + end
                    self.files[place].bytes.replaceSubrange(range, with: write.former[start..<end])
                }
                start = end
            }
        }
        self.unsynced = []
    }

    /// Lets a bit rot somewhere in what was written.
    func rot(_ random: inout SplitMix64) -> Bool {
        guard !self.files.isEmpty else { return false }
        let place = random.number(below: self.files.count)
        guard self.files[place].end > 0 else { return false }
        let offset = random.number(below: self.files[place].end)
        self.files[place].bytes[offset] ^= 1 << UInt8(random.below(8))
        return true
    }
}
