import EventLoop
import History

/// The state recovered from a previous gateway's history: the last operation ID and the latest
/// unnamed writes.
///
/// Only the end of a long file is read, because clients are waiting for the new gateway.
struct HistoryResumeState {
    private(set) var lastID: UInt64 = 0
    private(set) var unnamed = WriteIDsByVersion()
    /// Whether a region was added or removed after the file's header was written.
    private(set) var hasOutdatedHeader = false
    /// The unnamed writes whose completion has not been read.
    private var pendingWrites: [UInt64: InternedKey] = [:]

    /// The most bytes to read, which takes about a quarter of a second.
    private static let bytesMax = 32 << 20

    init(_ file: AppendOnlyFile, regions: [String]) throws(LoopError) {
        guard !file.isEmpty else { return }
        let size = file.size
        let head = try file.read(0..<min(size, HistoryReader.lineBytesMax))
        let headEnd = (head.firstIndex(of: UInt8(ascii: "\n")) ?? head.count - 1) + 1
        let start = max(headEnd, size - Self.bytesMax)
        var tail = try file.read(start..<max(start, size))[...]
        // The tail usually starts in the middle of a line.
        if start > headEnd { tail = tail.drop { $0 != UInt8(ascii: "\n") } }
        var reader = HistoryReader.skippingLines()
        var events: [HistoryEvent] = []
        do throws(HistoryError) {
            try reader.parseChunk(Array(head[..<headEnd])) { (_, _) throws(HistoryError) in }
            try reader.parseChunk(Array(tail)) { (event, _) throws(HistoryError) in
                events.append(event)
            }
        } catch {
            throw Self.cannotResumeError(file, reason: error.description)
        }
        guard reader.header.host == .gateway,
            HistoryRegions.merge(reader.header.regions, regions) == regions
        else {
            throw Self.cannotResumeError(file, reason: "it belongs to another cluster")
        }
        self.hasOutdatedHeader = reader.header.regions != regions
        for event in events { self.replayEvent(event, names: reader.names) }
        self.pendingWrites = [:]
    }

    private static func cannotResumeError(_ file: AppendOnlyFile, reason: String) -> LoopError {
        LoopError(code: 0, description: "the history \(file.path) cannot be continued: \(reason)")
    }

    private mutating func replayEvent(_ event: HistoryEvent, names: HistoryStringTable) {
        switch event {
        case .invoke(let invocation):
            self.lastID = max(self.lastID, invocation.id)
            let name = Array(WriteIDsByVersion.syntheticWriteID(for: invocation.id).utf8)
            guard let write = invocation.write, names.bytes(of: write) == name else { return }
            self.pendingWrites[invocation.id] = invocation.key
        case .ok(let completion):
            self.lastID = max(self.lastID, completion.id)
            guard let key = self.pendingWrites.removeValue(forKey: completion.id),
                let timestamp = completion.timestamp
            else { return }
            self.unnamed.insert(
                timestamp,
                table: String(decoding: names.tableNameBytes(of: key), as: UTF8.self),
                key: String(decoding: names.bytes(of: key), as: UTF8.self),
                operationID: completion.id
            )
        case .fail(let rejection):
            self.lastID = max(self.lastID, rejection.id)
            self.pendingWrites[rejection.id] = nil
        case .info(let inconclusive):
            self.lastID = max(self.lastID, inconclusive.id)
            self.pendingWrites[inconclusive.id] = nil
        case .pageRequest(let request): self.lastID = max(self.lastID, request.id)
        case .row(let row): self.lastID = max(self.lastID, row.id)
        case .page(let end): self.lastID = max(self.lastID, end.id)
        case .responseDropped, .abandoned, .table, .disassociate, .replicaDeletion, .regions,
            .apply, .delivery, .final, .settled, .fault, .heal, .note:
            return
        }
    }
}
