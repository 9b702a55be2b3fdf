import PartitionStore
import Primitives

/// One partition's log files in the backup store.
///
/// Files from successive leaders may overlap or leave gaps, and any file's last block may be torn.
/// All copies of an entry are identical.
struct ArchivedLog {
    struct File {
        var name: ArchiveFile
        var bytes: Int
        /// The header of the file's last complete block.
        var end: ArchiveBlock.Header

        /// Reads the last header, or returns nil if the file has no complete block.
        init?(_ name: ArchiveFile, bytes: Int, _ backupStore: any BackupStore) throws(ArchiveError)
        {
            self.name = name
            self.bytes = bytes
            var tail = ByteReader(
                try backupStore.readArchiveBytes(
                    name,
                    max(0, bytes - ArchiveBlock.tailBytes)..<bytes
                )
            )
            if let length = try? Int(tail.readU32()), length <= bytes,
                let last = try Self.readHeader(at: bytes - length, of: name, bytes, backupStore),
                last.whole == length
            {
                self.end = last.header
                return
            }
            var (offset, end) = (0, ArchiveBlock.Header?.none)
            while let next = try Self.readHeader(at: offset, of: name, bytes, backupStore) {
                (offset, end) = (offset + next.whole, next.header)
            }
            guard let end else { return nil }
            self.end = end
        }

        /// Reads the header and length of the block at an offset; nil unless the block is complete.
        static func readHeader(
            at offset: Int,
            of name: ArchiveFile,
            _ bytes: Int,
            _ backupStore: any BackupStore
        ) throws(ArchiveError) -> (header: ArchiveBlock.Header, whole: Int)? {
            let lead = try backupStore.readArchiveBytes(
                name,
                offset..<offset + ArchiveBlock.leadBytes
            )
            guard let (head, blockLength) = ArchiveBlock.decodeLengths(lead),
                offset + blockLength <= bytes,
                let header = ArchiveBlock.decodeHeader(
                    try backupStore.readArchiveBytes(name, offset..<offset + head)
                )
            else { return nil }
            return (header, blockLength)
        }
    }

    let partition: PartitionID
    /// At least one, in the order of their names.
    var files: [File]

    /// A header for the fields that all blocks share: key range, parents and archive start.
    var commonHeader: ArchiveBlock.Header { self.files[0].end }

    /// Returns the files that contain the entry after `index`, furthest-reaching first.
    private func files(after index: UInt64) -> [File] {
        self.files.filter { $0.name.after <= index && index < $0.end.last }
            .sorted { ($1.end.last, $1.name) < ($0.end.last, $0.name) }
    }

    /// Returns a gapless sequence of files from `index` up to a restore time.
    func contiguousFiles(after index: UInt64, until restoreTime: WallTime) -> [File] {
        // Use one pass: five weeks produce a thousand files, and every snapshot traverses them.
        var chain: [File] = []
        var rest = self.files[...]
        while chain.last.map({ $0.end.watermark < restoreTime }) ?? true {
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

    /// Visits the changes after `index` until the watermark reaches the restore time or the
    /// partition closes.
    func readChanges(
        after index: UInt64,
        until restoreTime: WallTime,
        _ backupStore: any BackupStore,
        _ visit: (ArchivedChange) -> Void
    ) throws(ArchiveError) {
        var position = index
        while true {
            let before = position
            // If one file is corrupt, another leader's file may have the same entries.
            for file in self.files(after: position) where position == before {
                if try self.readChanges(
                    in: file,
                    position: &position,
                    until: restoreTime,
                    from: backupStore,
                    visit
                ) {
                    return
                }
            }
            guard position > before else {
                let name = self.files(after: position).first?.name.text ?? "the log"
                throw .corrupt("\(name) fails its checksum after entry \(position)")
            }
        }
    }

    /// - Returns: whether nothing more is needed.
    private func readChanges(
        in file: File,
        position: inout UInt64,
        until restoreTime: WallTime,
        from backupStore: any BackupStore,
        _ visit: (ArchivedChange) -> Void
    ) throws(ArchiveError) -> Bool {
        var offset = 0
        while let (header, blockLength) = try File.readHeader(
            at: offset,
            of: file.name,
            file.bytes,
            backupStore
        ) {
            defer { offset += blockLength }
            guard header.last > position else { continue }
            guard header.after <= position,
                let block = ArchiveBlock(
                    try backupStore.readArchiveBytes(file.name, offset..<offset + blockLength)
                )
            else { return false }
            do throws(StoreError) {
                try block.forEachChange(after: position, visit)
            } catch {
                throw ArchiveError(error)
            }
            position = header.last
            if header.watermark >= restoreTime || header.isClosing { return true }
        }
        return false
    }
}
