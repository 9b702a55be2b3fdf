import CommandKit
import ControlAPI
import DataModel
import JSON
import PITRArchive
import PartitionStore
import Primitives
import RocksStore

/// An archive that nodes may still be writing, and which they can advance or add base copies to.
struct ActivePITRArchive {
    let folder: BackupStoreFolder
    private let id: UInt64
    private let region: String
    private let context: JobContext

    /// Why nodes do not advance the archive.
    enum StallReason: Equatable {
        case failure(String)
        /// The table is MRSC, and its region is cut off or lags.
        case noQuorum

        init?(_ nodes: [(port: UInt16, response: NodeAPI.BackupArchiveStatus)]) {
            let failure = nodes.compactMap(\.response.failure).first
            guard failure != nil || nodes.contains(where: { $0.response.lacksQuorum == true })
            else { return nil }
            self = failure.map(Self.failure) ?? .noQuorum
        }

        var text: String {
            if case .failure(let text) = self { return text }
            return "the region cannot reach a quorum of the MRSC table's regions, or has not "
                + "caught up with them; use another region, or see: atoll status"
        }
    }

    /// Opens the archive that a job specification, or its `source`, names.
    init(_ spec: JSONValue, _ context: JobContext) throws(JobFailure) {
        self.folder = BackupStoreFolder(
            try spec.requiredField("folder", as: \.string),
            try context.storageKeys()
        )
        self.id = try spec.requiredField("archive", as: \.uint64)
        self.region = try spec.requiredField("region", as: \.string)
        self.context = context
    }

    /// Requests that the leaders archive up to a time; nodes that lack the archive are left out.
    private func requestArchiving(upTo time: WallTime) -> [(
        port: UInt16, response: NodeAPI.BackupArchiveStatus
    )] {
        let request = NodeAPI.BackupArchiveRequest {
            ($0.archive, $0.moment) = (self.id, time.nanoseconds)
        }
        return self.context.callAllNodes(NodeAPI.archive, request: request, in: self.region)
    }

    /// Waits until the archive satisfies `isEnough`, or the timeout expires.
    ///
    /// Returns the archive's timeline, and any reason why leaders cannot write to it.
    func waitUntilArchived(
        upTo time: WallTime,
        timeout: Nanoseconds = JobContext.timeout,
        until isEnough: (RestorableTableHistory) -> Bool
    ) throws(JobFailure) -> (timeline: RestorableTableHistory, problem: StallReason?) {
        var timeline = try self.folder.loadRestoreTimeline()
        var blocker: StallReason?
        _ = try self.context.retry(for: timeout) { () throws(JobFailure) -> Void? in
            if isEnough(timeline) { return () }
            blocker = StallReason(self.requestArchiving(upTo: time))
            timeline = try self.folder.loadRestoreTimeline()
            return isEnough(timeline) ? () : nil
        }
        // A node reports a missing quorum until its next fence has passed.
        return (timeline, blocker == .noQuorum && isEnough(timeline) ? nil : blocker)
    }

    // MARK: Copies

    /// Copies the table with all earlier writes, and waits until the logs bring all its parts to
    /// one point in time.
    ///
    /// The caller must commit or remove the copy.
    func makeBaseSnapshot(schema: KeySchema) throws(JobFailure) -> PointInTimeTable {
        try JobFailure.mapFileErrors(self.folder.createDirectories)
        let start = self.context.wall
        var blocker = "not all partitions have a leader; see: atoll status"
        let made = try self.context.retry { () throws(JobFailure) in
            try self.attemptSnapshot(since: start, schema: schema, blocker: &blocker)
        }
        guard let copy = made else {
            throw JobFailure(
                "Unavailable",
                "the table was not copied: \(blocker)",
                isTransient: true
            )
        }
        do throws(JobFailure) {
            try self.context.checkClock(
                reaches: copy.earliestRestoreTime,
                within: JobContext.timeout
            )
        } catch {
            try? self.folder.remove(snapshot: copy.id)
            throw error
        }
        let (timeline, failure) = try self.waitUntilArchived(upTo: copy.earliestRestoreTime) {
            $0.latestRestoreTime(from: copy) != nil
        }
        guard let table = timeline.pointInTimeTable(of: copy) else {
            try? self.folder.remove(snapshot: copy.id)
            let text = "the logs have not reached the backup store: \(failure?.text ?? blocker)"
            throw JobFailure("Unavailable", text, isTransient: true)
        }
        return table
    }

    /// Makes a copy one of the archive's base copies, from which restores start.
    func commitBaseSnapshot(_ copy: TableBaseSnapshot) throws(JobFailure) {
        try JobFailure.mapFileErrors { () throws(FileError) in
            try self.folder.writeManifest(of: copy)
        }
    }

    private func attemptSnapshot(
        since start: WallTime,
        schema: KeySchema,
        blocker: inout String
    ) throws(JobFailure) -> TableBaseSnapshot? {
        let nodes = self.requestArchiving(upTo: start)
        blocker = StallReason(nodes)?.text ?? blocker
        let newest = nodes.map(\.response).max { $0.version < $1.version }
        let wanted = newest?.partitions.map { PartitionID($0) } ?? []
        guard !wanted.isEmpty,
            let chosen = TableBaseSnapshot.chooseSourceNodes(
                of: wanted,
                among: nodes.map { $0.response.held.map { PartitionID($0) } }
            )
        else { return nil }
        let id = self.context.wall.nanoseconds
        let path = self.folder.path(ofSnapshot: id)
        try JobFailure.mapFileErrors { () throws(FileError) in try Files.createDirectory(path) }
        var copy: TableBaseSnapshot?
        defer { if copy == nil { try? self.folder.remove(snapshot: id) } }
        let request = NodeAPI.BackupCheckpointRequest { ($0.archive, $0.copy) = (self.id, id) }
        for index in chosen {
            let port = nodes[index].port
            let result = self.context.callNode(
                NodeAPI.copy,
                request: request,
                port: port,
                milliseconds: 20_000
            )
            if case .failure(let error) = result { blocker = error.message }
            guard case .success = result else { return nil }
        }
        var stores: [(name: String, store: any ReadableStore)] = []
        for name in chosen.map({ nodes[$0].response.node }) {
            stores.append(
                (name, try self.openPrunedCheckpoint(at: path + "/" + name, keeping: wanted))
            )
        }
        copy = try JobFailure.mapArchiveErrors { () throws(ArchiveError) in
            try TableBaseSnapshot(id, of: wanted, schema, archive: self.id, in: stores)
        }
        return copy
    }

    /// The largest table that is rewritten instead of hard-linked when the links would mostly
    /// retain other tables' data.
    private static let extractBytesMax = 8 << 20

    /// Opens a copy of a node's store, after removing other tables' data where that is cheap.
    private func openPrunedCheckpoint(
        at path: String,
        keeping partitions: [PartitionID]
    ) throws(JobFailure) -> RocksCheckpoint {
        func mapStoreErrors<Value>(_ work: () throws(StoreError) -> Value) throws(JobFailure)
            -> Value
        {
            do { return try work() } catch { throw JobFailure(ArchiveError(error)) }
        }
        let (own, keys) = (path + ".own", self.folder.keys)
        let isExtracted = try mapStoreErrors { () throws(StoreError) in
            try RocksCheckpoint.pruneFiles(at: path, keeping: partitions, keys: keys)
            let linked = Files.entryNames(in: path).reduce(0) { $0 + Files.size(path + "/" + $1) }
            let bytesMax = min(Self.extractBytesMax, (linked - (1 << 20)) / 2)
            return try RocksCheckpoint(path, keys: keys).copyPartitions(
                partitions,
                bytesMax: bytesMax,
                to: own
            )
        }
        try JobFailure.mapFileErrors { () throws(FileError) in
            guard isExtracted else { return }
            try Files.remove(path)
            try Files.move(own + "/db", to: path)
            try Files.remove(own)
        }
        return try mapStoreErrors { () throws(StoreError) in try RocksCheckpoint(path, keys: keys) }
    }
}
