import CommandKit
import ControlAPI
import DataModel
import JSON
import PITRArchive
import PartitionStore
import Primitives
import RocksStore

/// An archive that nodes may be writing: they are asked to bring it up to a moment, and for copies.
struct LiveArchive {
    let folder: VaultFolder
    private let id: UInt64
    private let region: String
    private let context: JobContext

    /// Why nodes do not advance the archive.
    enum Trouble: Equatable {
        case failure(String)
        /// The table is MRSC, and its region is cut off or lags.
        case noQuorum

        init?(_ nodes: [(port: UInt16, response: NodeAPI.Archive)]) {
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

    /// Of an order, or of its source.
    init(_ order: JSONValue, _ context: JobContext) throws(JobFailure) {
        self.folder = VaultFolder(try order.required("folder", \.string), try context.keys())
        self.id = try order.required("archive", \.uint64)
        self.region = try order.required("region", \.string)
        self.context = context
    }

    /// Asks the leaders to archive up to a moment; nodes that lack the archive are left out.
    private func urge(to moment: WallTime) -> [(port: UInt16, response: NodeAPI.Archive)] {
        let request = NodeAPI.ArchiveRequest {
            ($0.archive, $0.moment) = (self.id, moment.nanoseconds)
        }
        return self.context.callAll(NodeAPI.archive, request, in: self.region)
    }

    /// Waits until the vault has what `isEnough` wants, or for so long.
    ///
    /// - Returns: what the vault has then, and what keeps leaders from writing to it.
    func reach(
        _ moment: WallTime,
        for patience: Nanoseconds = JobContext.patience,
        until isEnough: (Timeline) -> Bool
    ) throws(JobFailure) -> (timeline: Timeline, trouble: Trouble?) {
        var timeline = try self.folder.timeline()
        var trouble: Trouble?
        _ = try self.context.retry(for: patience) { () throws(JobFailure) -> Void? in
            if isEnough(timeline) { return () }
            trouble = Trouble(self.urge(to: moment))
            timeline = try self.folder.timeline()
            return isEnough(timeline) ? () : nil
        }
        // A node reports a missing quorum until its next fence has passed.
        return (timeline, trouble == .noQuorum && isEnough(timeline) ? nil : trouble)
    }

    // MARK: Copies

    /// Has the table copied with all that was written before now, and waits until the logs have
    /// brought every part of the copy to one moment.
    ///
    /// Whoever asks has the copy kept, or removes it.
    func copy(_ schema: KeySchema) throws(JobFailure) -> PointInTime {
        try JobFailure.catchingFiles(self.folder.create)
        let start = self.context.wall
        var trouble = "not all partitions have a leader; see: atoll status"
        let made = try self.context.retry { () throws(JobFailure) in
            try self.attemptCopy(since: start, schema, &trouble)
        }
        guard let copy = made else {
            throw JobFailure("Unavailable", "the table was not copied: \(trouble)", isPassing: true)
        }
        let (timeline, failure) = try self.reach(copy.moment) { $0.reach(of: copy) != nil }
        guard let table = timeline.table(of: copy) else {
            try? self.folder.remove(copy: copy.id)
            let text = "the logs have not reached the backup store: \(failure?.text ?? trouble)"
            throw JobFailure("Unavailable", text, isPassing: true)
        }
        return table
    }

    /// Makes a copy one of the archive's own, from which restores begin.
    func keep(_ copy: TableCopy) throws(JobFailure) {
        try JobFailure.catchingFiles { () throws(FileError) in
            try self.folder.finish(copy, isSynced: self.context.isSynced)
        }
    }

    private func attemptCopy(
        since start: WallTime,
        _ schema: KeySchema,
        _ trouble: inout String
    ) throws(JobFailure) -> TableCopy? {
        let nodes = self.urge(to: start)
        trouble = Trouble(nodes)?.text ?? trouble
        let newest = nodes.map(\.response).max { $0.version < $1.version }
        let wanted = newest?.partitions.map { PartitionID($0) } ?? []
        guard !wanted.isEmpty,
            let chosen = TableCopy.sources(
                of: wanted,
                among: nodes.map { $0.response.held.map { PartitionID($0) } }
            )
        else { return nil }
        let id = self.context.wall.nanoseconds
        let path = self.folder.path(ofCopy: id)
        try JobFailure.catchingFiles { () throws(FileError) in try Files.createDirectory(path) }
        var copy: TableCopy?
        defer { if copy == nil { try? self.folder.remove(copy: id) } }
        let request = NodeAPI.CopyRequest { ($0.archive, $0.copy) = (self.id, id) }
        for place in chosen {
            let port = nodes[place].port
            let result = self.context.call(NodeAPI.copy, request, port, milliseconds: 20_000)
            if case .failure(let error) = result { trouble = error.message }
            guard case .success = result else { return nil }
        }
        var stores: [(name: String, store: any ReadableStore)] = []
        for name in chosen.map({ nodes[$0].response.node }) {
            stores.append((name, try self.narrow(path + "/" + name, to: wanted)))
        }
        copy = try JobFailure.catching { () throws(ArchiveError) in
            try TableCopy(id, of: wanted, schema, archive: self.id, in: stores)
        }
        return copy
    }

    /// Of a table that takes no more than this, a copy is written rather than linked, if its links
    /// would mostly keep other tables on the disk.
    private static let extractBytesMax = 8 << 20

    /// Opens a copy of a node's store, with as little of other tables as is cheap to leave out.
    private func narrow(
        _ path: String,
        to partitions: [PartitionID]
    ) throws(JobFailure) -> StoreCopy {
        func catching<Value>(_ work: () throws(StoreError) -> Value) throws(JobFailure) -> Value {
            do { return try work() } catch { throw JobFailure(ArchiveError(error)) }
        }
        let (own, keys) = (path + ".own", self.folder.keys)
        let isExtracted = try catching { () throws(StoreError) in
            try StoreCopy.prune(path, to: partitions, keys: keys)
            let linked = Files.names(in: path).reduce(0) { $0 + Files.size(path + "/" + $1) }
            let bytesMax = min(Self.extractBytesMax, (linked - (1 << 20)) / 2)
            return try StoreCopy(path, keys: keys).extract(partitions, bytesMax: bytesMax, to: own)
        }
        try JobFailure.catchingFiles { () throws(FileError) in
            guard isExtracted else { return }
            try Files.remove(path)
            try Files.move(own + "/db", to: path)
            try Files.remove(own)
        }
        return try catching { () throws(StoreError) in try StoreCopy(path, keys: keys) }
    }
}
