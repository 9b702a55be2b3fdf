import DynamoAPI
public import Primitives

/// The archive and load state of a table.
extension TableRecord {
    /// Whether it is archived or loaded, which nodes before format 14 cannot read.
    public var usesBackups: Bool { self.options.archive != nil || self.options.load != nil }

    /// Whether items may be loaded into it now.
    public var isBeingLoaded: Bool { self.options.load?.isFilled == false }

    /// Whether the table's deletion in `region` must wait until its last change is in the backup
    /// store.
    public func awaitsArchive(in region: RegionID) -> Bool {
        guard self.options.archive?.isContinuous == true else { return false }
        return self.status == .deleting || self.global?.status(of: region) == .deleting
    }

    /// `TableId`.
    public func resourceID(in region: String) -> ResourceID {
        ResourceID(of: "\(region)/\(self.name)/\(self.id.number)", seed: self.createdAt.nanoseconds)
    }
}

extension TableOptions {
    func encodeBackups(into writer: inout ByteWriter) {
        writer.optional(self.archive) { writer, archive in
            writer.varint(archive.id)
            writer.bool(archive.isContinuous)
        }
        writer.optional(self.load) { writer, load in
            writer.string(load.job)
            writer.optional(load.restore) { writer, restore in
                writer.optional(restore.backup) { $0.string($1) }
                writer.optional(restore.table) { $0.string($1) }
                writer.u64(restore.restoreTime.nanoseconds)
            }
            writer.bool(load.isFilled)
        }
    }

    mutating func restoreBackups(from reader: inout ByteReader) throws(DecodingError) {
        if try reader.bool() {
            self.archive = TableArchive(id: try reader.varint(), isContinuous: try reader.bool())
        }
        guard try reader.bool() else { return }
        var load = TableLoad(job: try reader.string(), restore: nil)
        if try reader.bool() {
            load.restore = RestoreSummary(
                backup: try reader.bool() ? try reader.string() : nil,
                table: try reader.bool() ? try reader.string() : nil,
                restoreTime: try reader.time()
            )
        }
        load.isFilled = try reader.bool()
        self.load = load
    }
}
