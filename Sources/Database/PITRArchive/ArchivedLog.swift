import PartitionStore
import Primitives

/// What the vault has of one partition's log.
///
/// Files of successive leaders overlap, the last block of any may be torn, and between two there
/// may be a gap. Whoever has an entry has the same one.
struct ArchivedLog {
    struct File {
        var name: ArchiveFile
        var bytes: Int
        /// Of its last block that is whole.
        var end: ArchiveBlock.Header

        /// Nil for one without any.
        init?(_ name: ArchiveFile, bytes: Int, _ vault: any Vault) throws(ArchiveError) {
            self.name = name
            self.bytes = bytes
            var tail = ByteReader(
                try vault.read(name, max(0, bytes - ArchiveBlock.tailBytes)..<bytes)
            )
            if let length = try? Int(tail.u32()), length <= bytes,
                let last = try Self.head(at: bytes - length, of: name, bytes, vault),
                last.whole == length
            {
                self.end = last.header
                return
            }
            var (offset, end) = (0, ArchiveBlock.Header?.none)
            while let next = try Self.head(at: offset, of: name, bytes, vault) {
                (offset, end) = (offset + next.whole, next.header)
            }
            guard let end else { return nil }
            self.end = end
        }

        /// Of the block at a place; nil unless all of it lies in the file.
        static func head(
            at offset: Int,
            of name: ArchiveFile,
            _ bytes: Int,
            _ vault: any Vault
        ) throws(ArchiveError) -> (header: ArchiveBlock.Header, whole: Int)? {
            let lead = try vault.read(name, offset..<offset + ArchiveBlock.leadBytes)
            guard let (head, whole) = ArchiveBlock.lengths(lead), offset + whole <= bytes,
                let header = ArchiveBlock.header(try vault.read(name, offset..<offset + head))
            else { return nil }
            return (header, whole)
        }
    }

    let partition: PartitionID
    /// At least one, in the order of their names.
    var files: [File]

    /// What all its blocks say alike: keys, parents, and where its archive began.
    var facts: ArchiveBlock.Header { self.files[0].end }

    /// Those that have the entry behind one, the one that goes furthest first.
    private func files(after index: UInt64) -> [File] {
        self.files.filter { $0.name.after <= index && index < $0.end.last }
            .sorted { ($1.end.last, $1.name) < ($0.end.last, $0.name) }
    }

    /// The files that lead on from an entry without a gap, as far as a moment needs them.
    func chain(after index: UInt64, until moment: WallTime) -> [File] {
        // In one pass: five weeks are a thousand files, which each of their copies goes along.
        var chain: [File] = []
        var rest = self.files[...]
        while chain.last.map({ $0.end.watermark < moment }) ?? true {
            let position = chain.last?.end.last ?? index
            var furthest: File?
            while let file = rest.first, file.name.after <= position {
                rest.removeFirst()
                if file.end.last >= (furthest?.end.last ?? 0) { furthest = file }
            }
            guard let next = furthest, next.end.last > position else { break }
            chain.append(next)
        }
        return chain
    }

    /// Visits the changes behind an entry, until all that count at a moment were among them or the
    /// partition closes.
    func read(
        after index: UInt64,
        until moment: WallTime,
        _ vault: any Vault,
        _ visit: (ArchivedChange) -> Void
    ) throws(ArchiveError) {
        var position = index
        while true {
            let before = position
            // Where one has rotted another leader's may have the same entries.
            for file in self.files(after: position) where position == before {
                if try self.read(file, &position, until: moment, vault, visit) { return }
            }
            guard position > before else {
                let name = self.files(after: position).first?.name.text ?? "the log"
                throw .damaged("\(name) fails its checksum after entry \(position)")
            }
        }
    }

    /// - Returns: whether nothing more is needed.
    private func read(
        _ file: File,
        _ position: inout UInt64,
        until moment: WallTime,
        _ vault: any Vault,
        _ visit: (ArchivedChange) -> Void
    ) throws(ArchiveError) -> Bool {
        var offset = 0
        while let (header, whole) = try File.head(at: offset, of: file.name, file.bytes, vault) {
            defer { offset += whole }
            guard header.last > position else { continue }
            guard header.after <= position,
                let block = ArchiveBlock(try vault.read(file.name, offset..<offset + whole))
            else { return false }
            do throws(StoreError) {
                try block.changes(after: position, visit)
            } catch {
                throw ArchiveError(error)
            }
            position = header.last
            if header.watermark >= moment || header.isClosing { return true }
        }
        return false
    }
}
