import Journaling
public import PartitionStore
import Primitives

/// The owner of a data directory, checked so that a node never serves another node's or
/// incarnation's data.
public struct StoreIdentity: Equatable, Sendable, CustomStringConvertible {
    public var cluster: String
    public var node: String
    public var incarnation: UInt32
    /// The cluster membership that the data belongs to, as text that only the host interprets.
    public var membership: String

    public init(cluster: String, node: String, incarnation: UInt32, membership: String = "") {
        self.cluster = cluster
        self.node = node
        self.incarnation = incarnation
        self.membership = membership
    }

    /// Whether both identify the same incarnation of the same node.
    func isSameOwner(as other: StoreIdentity) -> Bool {
        self.cluster == other.cluster && self.node == other.node
            && self.incarnation == other.incarnation
    }

    public var description: String {
        "cluster \(self.cluster), node \(self.node), incarnation \(self.incarnation)"
    }

    /// The identity that a data directory carries, or `nil` when it carries none.
    public static func read(from path: String) throws(StoreError) -> StoreIdentity? {
        try StoreIdentityFile.read(path)?.identity
    }

    /// Raises a directory's recorded format; call this before writing data in that format.
    ///
    /// - Returns: the recorded format, which may already be newer.
    public static func raiseFormatVersion(of path: String, to format: UInt16) throws(StoreError)
        -> UInt16
    {
        guard var record = try StoreIdentityFile.read(path) else {
            throw .io("\(path) has no file \(StoreIdentityFile.fileName)")
        }
        guard record.format < format else { return record.format }
        record.format = format
        try record.write(path)
        return format
    }

    /// Replaces the membership recorded in an open data directory with its successor.
    public static func updateMembership(_ membership: String, in path: String) throws(StoreError) {
        guard var record = try StoreIdentityFile.read(path),
            record.identity.membership != membership
        else {
            return
        }
        record.identity.membership = membership
        try record.write(path)
    }
}

/// The identity file: lines of text, the last one a checksum of the lines above.
struct StoreIdentityFile: Equatable {
    static let fileName = "identity"

    /// `creating` until the database has been opened once: a `ready` directory without a database
    /// has lost it.
    enum CreationStage: String { case creating, ready }

    var identity: StoreIdentity
    var stage: CreationStage
    /// The newest format that the directory may contain, which never decreases.
    var format = FormatVersions.own.written

    static func read(_ path: String) throws(StoreError) -> StoreIdentityFile? {
        let file = "\(path)/\(self.fileName)"
        guard DataDirectory.exists(file) else {
            let parts = ["db", "journal", NodeStartCounter.fileName]
            guard parts.contains(where: { DataDirectory.exists("\(path)/\($0)") }) else {
                return nil
            }
            throw .corrupt("\(path) is missing the file \(self.fileName); \(rebuildAdvice)")
        }
        return try self.parse(try DataDirectory.readFile(file), file)
    }

    func write(_ path: String) throws(StoreError) {
        try DataDirectory.writeAtomically("\(path)/\(Self.fileName)", contents: self.encoded())
    }

    private func encoded() -> [UInt8] {
        var text = """
            atoll data directory
            format \(self.format)
            cluster \(self.identity.cluster)
            node \(self.identity.node)
            incarnation \(self.identity.incarnation)
            stage \(self.stage.rawValue)

            """
        for line in self.identity.membership.split(separator: "\n") { text += "charter \(line)\n" }
        return Array((text + "checksum \(CRC32.checksum(Array(text.utf8)))\n").utf8)
    }

    private static func parse(_ bytes: [UInt8], _ file: String) throws(StoreError)
        -> StoreIdentityFile
    {
        let text = String(decoding: bytes, as: UTF8.self)
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        guard lines.first == "atoll data directory", lines.count > 1 else {
            throw .corrupt("\(file) was not written by Atoll; \(rebuildAdvice)")
        }
        // Every format ends with a checksum line. Verify it first, so that a corrupt format number
        // is not mistaken for another version of Atoll.
        let summed = lines.dropLast(2)
        let checksum = parseField("checksum", in: lines[lines.count - 2])
        let sum = CRC32.checksum(Array((summed.joined(separator: "\n") + "\n").utf8))
        if let checksum, checksum != "\(sum)" {
            throw .corrupt("\(file) is damaged; \(rebuildAdvice)")
        }
        // The format comes first and is read alone: the lines of another one may be different.
        let format = parseField("format", in: lines[1]).flatMap { UInt16($0) }
        if let format, !FormatVersions.own.canRead(Int(format)) {
            let other = format > FormatVersions.own.newest ? "a newer" : "an older"
            throw .io(
                "\(file) was written by \(other) Atoll (format \(format), this one reads "
                    + "\(FormatVersions.own.readText)); use that version, or \"atoll up\" "
                    + "to migrate format 1"
            )
        }
        guard let format, lines.count >= 8, lines.last?.isEmpty == true,
            let cluster = parseField("cluster", in: lines[2]),
            let node = parseField("node", in: lines[3]),
            let incarnation = parseField("incarnation", in: lines[4]).flatMap({ UInt32($0) }),
            let stage = parseField("stage", in: lines[5]).flatMap({
                CreationStage(rawValue: String($0))
            }),
            checksum != nil
        else { throw .corrupt("\(file) is damaged; \(rebuildAdvice)") }
        let membership = summed.dropFirst(6).map { parseField("charter", in: $0) }
        guard !membership.contains(nil) else {
            throw .corrupt("\(file) is damaged; \(rebuildAdvice)")
        }
        return StoreIdentityFile(
            identity: StoreIdentity(
                cluster: String(cluster),
                node: String(node),
                incarnation: incarnation,
                membership: membership.compactMap { $0 }.map { $0 + "\n" }.joined()
            ),
            stage: stage,
            format: format
        )
    }

    private static func parseField(_ name: String, in line: Substring) -> Substring? {
        line.hasPrefix(name + " ") ? line.dropFirst(name.count + 1) : nil
    }
}

extension StoreIdentityFile {
    /// Validates a directory's identity before RocksDB opens it, or claims an empty directory.
    ///
    /// - Returns: the current record; RocksDB may create its database only in the `creating` stage.
    static func validateOrCreate(
        _ path: String,
        _ identity: StoreIdentity,
        create: Bool
    ) throws(StoreError) -> StoreIdentityFile {
        precondition(!identity.cluster.contains("\n") && !identity.node.contains("\n"))
        guard let found = try self.read(path) else {
            // Ignore the temporary file of a process that crashed while creating the directory.
            let entries = try DataDirectory.listEntries(path).filter { $0 != "identity.new" }
            if let first = entries.first {
                throw .io(
                    "\(path) holds files that are not Atoll's (\(first) and \(entries.count - 1) "
                        + "more); choose another directory"
                )
            }
            guard create else {
                throw .io("\(path) holds no data of \(identity); create it, or correct the path")
            }
            try DataDirectory.create(path)
            let record = StoreIdentityFile(identity: identity, stage: .creating)
            try record.write(path)
            return record
        }
        guard found.identity.isSameOwner(as: identity) else {
            throw .io(
                "\(path) belongs to \(found.identity), and this is \(identity); "
                    + "correct the path, or move it away: \(rebuildAdvice)"
            )
        }
        if found.stage == .ready && !DataDirectory.exists("\(path)/db/CURRENT") {
            throw .corrupt(
                "\(path) has lost its database (db/CURRENT is missing); \(rebuildAdvice)"
            )
        }
        // The host has checked that the new membership succeeds the recorded one.
        var record = StoreIdentityFile(identity: identity, stage: found.stage)
        record.format = max(record.format, found.format)
        if record != found { try record.write(path) }
        return record
    }
}
