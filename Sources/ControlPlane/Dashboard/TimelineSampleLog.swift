import Compression
import HTTP

/// The serialized samples of a timeline, oldest first, compressed in blocks.
///
/// Consecutive samples share their member names and most values, so a block shrinks to about a
/// tenth. The times stay outside the blocks, so that a read decompresses only what it returns.
struct TimelineSampleLog: Sendable {
    typealias Sample = (at: UInt64, bytes: [UInt8])

    /// About a minute of samples; larger blocks hardly compress better in zlib's 32 KB window.
    private static let blockSamples = 64

    /// The time and size of every sample in `blocks` and `openBlock`.
    private var entries: [(at: UInt64, byteCount: Int)] = []
    /// The compressed blocks, each of exactly `blockSamples` samples.
    private var blocks: [[UInt8]] = []
    /// The samples after the last block, concatenated.
    private var openBlock: [UInt8] = []
    /// The number of leading entries that have been removed, but whose block has not.
    private var removedCount = 0
    /// The size of the samples before compression.
    private(set) var byteCount = 0

    var count: Int { self.times.count }

    var times: some RandomAccessCollection<UInt64> {
        self.entries[self.removedCount...].lazy.map(\.at)
    }

    /// The approximate memory that the log takes.
    var memoryBytes: Int {
        let entryBytes = self.entries.capacity * MemoryLayout<(UInt64, Int)>.stride
        return self.blocks.reduce(entryBytes + self.openBlock.capacity) { $0 + $1.capacity }
    }

    mutating func append(_ bytes: [UInt8], at time: UInt64) {
        self.entries.append((time, bytes.count))
        self.openBlock += bytes
        self.byteCount += bytes.count
        guard self.entries.count.isMultiple(of: Self.blockSamples) else { return }
        guard let block = Deflater.compress(self.openBlock, as: .deflate) else {
            preconditionFailure("zlib has no memory")
        }
        // The copy drops the compressor's spare capacity.
        self.blocks.append(block.withUnsafeBytes { [UInt8]($0) })
        self.openBlock.removeAll(keepingCapacity: true)
    }

    mutating func removeFirst(_ count: Int) {
        precondition(count <= self.count, "only stored samples are removed")
        for entry in self.entries[self.removedCount...].prefix(count) {
            self.byteCount -= entry.byteCount
        }
        self.removedCount += count
        let unusedBlocks = self.removedCount / Self.blockSamples
        self.blocks.removeFirst(unusedBlocks)
        self.entries.removeFirst(unusedBlocks * Self.blockSamples)
        self.removedCount %= Self.blockSamples
    }

    /// Returns the samples at and after a time.
    func samples(from start: UInt64) -> [Sample] {
        guard let first = self.entries[self.removedCount...].firstIndex(where: { $0.at >= start })
        else { return [] }
        var samples: [Sample] = []
        for block in (first / Self.blockSamples)...self.blocks.count {
            var rest = self.decompressBlock(block)[...]
            let positions = self.entries.indices.dropFirst(block * Self.blockSamples)
            for position in positions.prefix(Self.blockSamples) {
                let entry = self.entries[position]
                if position >= first {
                    samples.append((entry.at, Array(rest.prefix(entry.byteCount))))
                }
                rest = rest.dropFirst(entry.byteCount)
            }
        }
        return samples
    }

    /// Returns a block's concatenated samples; the open block follows the last one.
    private func decompressBlock(_ block: Int) -> [UInt8] {
        guard block < self.blocks.count else { return self.openBlock }
        guard let bytes = try? Inflater.decompressZlib(self.blocks[block][...], limit: .max) else {
            preconditionFailure("a block of samples cannot be decompressed")
        }
        return bytes
    }
}
