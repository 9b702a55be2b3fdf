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
    public func isDeletionAwaitingBackup(in region: RegionID) -> Bool {
        guard self.options.archive?.isContinuous == true else { return false }
        return self.status == .deleting || self.global?.status(of: region) == .deleting
    }

    /// Returns the `TableId` that DescribeTable reports in a region.
    public func resourceID(in region: String) -> ResourceID {
        ResourceID(of: "\(region)/\(self.name)/\(self.id.number)", seed: self.createdAt.nanoseconds)
    }
}

extension TableOptions {
    func encodeBackupState(into writer: inout ByteWriter) {
        writer.writeOptional(self.archive) { writer, archive in
            writer.writeVarint(archive.id)
            writer.writeBool(archive.isContinuous)
        }
        writer.writeOptional(self.load) { writer, load in
            writer.writeString(load.job)
            writer.writeOptional(load.restore) { writer, restore in
                writer.writeOptional(restore.backup) { $0.writeString($1) }
                writer.writeOptional(restore.table) { $0.writeString($1) }
                writer.writeU64(restore.restoreTime.nanoseconds)
            }
            writer.writeBool(load.isFilled)
        }
    }

    mutating func decodeBackupState(from reader: inout ByteReader) throws(DecodingError) {
        if try reader.readBool() {
            self.archive = TableArchive(
                id: try reader.readVarint(),
                isContinuous: try reader.readBool()
            )
        }
        guard try reader.readBool() else { return }
        var load = RestoreOrImportJob(job: try reader.readString(), restore: nil)
        if try reader.readBool() {
            load.restore = RestoreSummary(
                backup: try reader.readBool() ? try reader.readString() : nil,
                table: try reader.readBool() ? try reader.readString() : nil,
                restoreTime: try reader.readWallTime()
            )
        }
        load.isFilled = try reader.readBool()
        self.load = load
    }
}
