import ControlAPI
import DynamoAPI
public import EventLoop
import HTTP
import History
import JSON
import OperatingSystem

/// Records the invocation and outcome of every item operation that clients send.
///
/// A write is named by the attribute `w` that it sets. Otherwise it is named by its operation ID,
/// and later reads are matched to it by its timestamp.
///
/// A write that certainly had no effect fails. One that gets a server error, or whose response is
/// lost, stays indeterminate. A node's response is recorded even if the client has disconnected.
public final class HistoryRecorder {
    let loop: EventLoop
    let file: AppendOnlyFile
    let schemas: KeySchemaCache
    private let bodies: WriteBodyLog
    private let responses = ResponseOutcomeReader()
    var names: HistoryStringTable
    private var writer: HistoryWriter
    private var unnamed: WriteIDsByVersion
    private var outdatedNames = OutdatedWriteNames()
    private(set) var nextID: UInt64
    /// The number of events since `names` was last reset.
    private var namedCount = 0
    /// Tables that were deleted and not made again.
    var deletedTables: Set<RegionalTable> = []
    private var hasWarnedOfReuse = false

    /// The number of events after which `names` is reset; written lines never refer back to it.
    private static let namedMax = 4_096

    struct RegionalTable: Hashable {
        var table: String
        var region: String
    }

    public init(_ settings: HistorySettings, on loop: EventLoop) throws(LoopError) {
        self.loop = loop
        self.file = try AppendOnlyFile(settings.file, emptied: false)
        let former = try HistoryResumeState(self.file, regions: settings.regions)
        self.nextID = former.lastID + 1
        self.unnamed = former.unnamed
        self.bodies = WriteBodyLog(history: settings.file)
        self.schemas = KeySchemaCache(on: loop)
        self.names = HistoryStringTable(regions: settings.regions)
        self.writer = HistoryWriter(
            header: HistoryHeader(
                host: .gateway,
                recording: settings.recording,
                topology: settings.topology,
                regions: settings.regions
            )
        )
        self.file.onFailure = {
            let text = "history recording stopped; requests are still served: \($0.description)\n"
            _ = Array(text.utf8).withUnsafeBytes { write(2, $0.baseAddress, $0.count) }
        }
        // An existing file already has its header.
        if self.file.isEmpty { self.writeBufferedLines() } else { _ = self.writer.takeBytes() }
        if former.hasOutdatedHeader {
            self.appendEvent(.regions(RegionListChange(settings.regions, time: loop.now)))
        }
        self.file.flush()
    }

    /// Records the regions by rank if one was added or removed.
    func updateRegions(_ regions: [String]) {
        guard regions != self.names.regions else { return }
        self.names.regions = regions
        self.appendEvent(.regions(RegionListChange(regions, time: self.loop.now)))
    }

    func rank(of region: String) -> RegionRank? {
        self.names.regions.firstIndex(of: region).map { RegionRank($0) }
    }

    /// Passes a turn's lines to the kernel, before the turn's other output is sent.
    func flush() {
        self.bodies.flush()
        self.file.flush()
    }

    func close() { self.file.close() }

    var status: GatewayAPI.HistoryRecordingStatus {
        .init {
            ($0.file, $0.error) = (self.file.path, self.file.failure?.description)
            $0.operations = UInt64(self.nextID - 1)
        }
    }

    // MARK: Requests

    /// Records the request before any node sees it, and then forwards or rejects it.
    func recordRequest(_ request: RequestAwaitingRecording) {
        guard self.file.failure == nil, let source = request.operation else {
            return request.forward()
        }
        if let creation = RecordedTableCreation.fromRestoreOrImport(source, in: request.regionName)
        {
            return request.forward(
                recordedAs: self.beginTableCreations([creation], in: request.regionName)
            )
        }
        guard
            let operation = try? OperationDecoder.decode(
                target: source.target,
                body: source.body,
                in: source.bytes
            )
        else { return request.forward() }
        let api = source.bytes[source.target].split(separator: UInt8(ascii: ".")).last ?? []
        self.recordAfterFetchingSchemas(
            request,
            operation,
            api: String(decoding: api, as: UTF8.self)
        )
    }

    /// Records a request whose table's key schema is unavailable as a failed read, which constrains
    /// no item.
    func recordSchemaFailure(
        of request: RequestAwaitingRecording,
        table: String,
        error: String
    ) {
        guard let rank = self.rank(of: request.regionName) else { return }
        let id = self.nextID
        self.nextID += 1
        request.connection = request.connection ?? UInt32(truncatingIfNeeded: id)
        var event = OperationInvocation(
            id: id,
            client: request.connection ?? 0,
            region: rank,
            operation: .get,
            key: self.names.internKey("?", table: table),
            time: self.loop.now
        )
        event.caller = request.caller.map { self.names.internString($0) }
        self.appendEvent(.invoke(event))
        self.recordFailure(of: id, error: error)
    }

    func recordInvocations(
        of operation: Operation,
        api: String,
        request: RequestAwaitingRecording
    ) -> RecordedRequest? {
        let region = request.regionName
        guard let rank = self.rank(of: region) else { return nil }
        let firstID = self.nextID
        if let record = self.beginTableOperation(operation, in: region) { return record }
        // This number is unique even across gateway restarts.
        let number = request.connection ?? UInt32(truncatingIfNeeded: firstID)
        request.connection = number
        let now = self.loop.now
        if let (table, _) = RecordedQueryPage.tableAndIndex(of: operation) {
            guard let keys = self.schemas.cachedKeySchema(of: table, in: region),
                let page = RecordedQueryPage(operation, keys)
            else { return nil }
            self.nextID += 1
            var event = page.makeRequestEvent(
                id: firstID,
                client: number,
                region: rank,
                names: &self.names,
                time: now
            )
            event.caller = request.caller.map { self.names.internString($0) }
            self.appendEvent(.pageRequest(event))
            let record = RecordedRequest(self, [], firstID, region)
            record.page = page
            return record
        }
        let operations = RecordedOperation.itemOperations(in: operation) {
            self.schemas.cachedKeySchema(of: $0, in: region)?.schema
        }
        guard !operations.isEmpty else { return nil }
        self.bodies.append(
            request,
            api: api,
            operations: operations,
            firstID: firstID,
            schemas: self.schemas
        )
        let form = operation.form
        let caller = request.caller
        for operation in operations {
            if form == .statements { self.outdatedNames.add(statement: operation) }
            var event = OperationInvocation(
                id: self.nextID,
                client: number,
                region: rank,
                operation: operation.kind,
                key: self.names.internKey(operation.key, table: operation.table),
                write: self.writeID(of: operation, operationID: self.nextID),
                isConsistent: operation.isConsistent,
                transaction: form == .transaction ? firstID : nil,
                time: now
            )
            event.caller = caller.map { self.names.internString($0) }
            self.addCondition(of: operation, to: &event)
            if operation.kind.isWrite {
                event.request = operation.details.makeWriteRequest(api: api, names: &self.names)
            }
            self.appendEvent(.invoke(event))
            self.nextID += 1
        }
        return RecordedRequest(self, operations, firstID, region, operation.form)
    }

    private func addCondition(of operation: RecordedOperation, to event: inout OperationInvocation)
    {
        switch operation.condition {
        case .exists(let exists): event.condition = .exists(exists)
        case .previous where self.outdatedNames.contains(itemOf: operation): break
        case .previous(let id): event.condition = .previous(self.names.internWrite(id))
        case .text, nil: break
        }
    }

    // MARK: Responses

    /// Records the outcomes in a node's response.
    func recordResponse(to request: RecordedRequest, _ response: HTTPResponse, bytes: [UInt8]) {
        if let page = request.page {
            return self.recordPageResponse(
                page,
                id: request.firstID,
                response: response,
                bytes: bytes
            )
        }
        if response.status == 200 || response.status >= 500 {
            self.recordReplicaDetachment(request)
        }
        if response.status == 200 {
            for creation in request.creations { self.recordTableCreation(creation) }
            for (table, region, time) in request.replicaDeletions {
                self.recordReplicaDeletion(of: table, in: region, at: time)
            }
            if let table = request.deletion {
                let body = try? JSONValue(parsing: bytes, in: response.body)
                self.recordTableDeletion(of: table, in: request.region, response: body)
            }
        } else if response.status >= 500 {
            self.recordReplicaCreations(request.creations)
        }
        let outcomes = self.learnOutcomes(of: request, response, bytes: bytes)
        for (offset, outcome) in outcomes.enumerated() {
            let operation = request.operations[offset]
            self.recordOutcome(outcome, of: operation, id: request.firstID + UInt64(offset))
            if outcome.keepsOldName { self.warnOfReusedWriteID(of: operation) }
        }
    }

    /// Parses a response, and remembers the versions that it wrote so that reads can name them.
    func learnOutcomes(of request: RecordedRequest, _ response: HTTPResponse, bytes: [UInt8])
        -> [RecordedOutcome]
    {
        let outcomes = self.responses.parseOutcomes(
            of: request.operations,
            kind: request.form,
            response: response,
            bytes: bytes
        ) { self.schemas.cachedKeySchema(of: $0, in: request.region)?.schema }
        for (offset, outcome) in outcomes.enumerated() {
            let operation = request.operations[offset]
            let id = request.firstID + UInt64(offset)
            if operation.write == nil, operation.kind.isWrite, let timestamp = outcome.timestamp {
                self.unnamed.insert(
                    timestamp,
                    table: operation.table,
                    key: operation.key,
                    operationID: id
                )
            }
        }
        return outcomes
    }

    /// Records that no node received the request.
    func recordRejection(of request: RecordedRequest, error: String) {
        self.endWithoutResponse(request, writesAs: .rejected, error: error)
    }

    /// Records that the client gets no response, whatever a node returns.
    func recordWithheldResponse(of request: RecordedRequest) {
        guard request.isNumbered else { return }
        self.appendEvent(
            .responseDropped(AbandonedOperation(id: request.firstID, time: self.loop.now))
        )
    }

    /// The client has disconnected, and its request may still execute.
    func recordDisconnect(of request: RecordedRequest) {
        guard request.isNumbered else { return }
        self.appendEvent(.abandoned(AbandonedOperation(id: request.firstID, time: self.loop.now)))
    }

    /// Records that the request was sent to a node, but the response was lost.
    func recordLostResponse(of request: RecordedRequest, error: String) {
        self.recordReplicaCreations(request.creations)
        self.recordReplicaDetachment(request)
        self.endWithoutResponse(request, writesAs: .unknown, error: error)
    }

    /// Records the request's reads as failed, and its writes with `verdict`.
    private func endWithoutResponse(
        _ request: RecordedRequest,
        writesAs verdict: RecordedOutcome.Status,
        error: String
    ) {
        if request.page != nil { return self.recordFailure(of: request.firstID, error: error) }
        for (id, operation) in zip(request.firstID..., request.operations) {
            let verdict = operation.kind.isWrite ? verdict : .rejected
            self.recordOutcome(
                RecordedOutcome(verdict: verdict, error: error),
                of: operation,
                id: id
            )
        }
    }

    private func recordFailure(of id: UInt64, error: String) {
        self.appendEvent(
            .fail(
                FailedOperation(id: id, error: self.names.internString(error), time: self.loop.now)
            )
        )
    }

    private func recordPageResponse(
        _ page: RecordedQueryPage,
        id: UInt64,
        response: HTTPResponse,
        bytes: [UInt8]
    ) {
        guard response.status == 200 else {
            return self.recordFailure(
                of: id,
                error: self.responses.parseErrorOutcome(of: response, bytes: bytes).error
            )
        }
        guard let body = try? JSONValue(parsing: bytes, in: response.body),
            let (rows, last) = page.parseRows(in: body)
        else { return self.recordFailure(of: id, error: "rows without their keys") }
        for row in rows {
            self.appendEvent(
                .row(
                    PageRow(
                        id: id,
                        key: self.names.internKey(row.key, table: page.table),
                        write: row.write.map { .write(self.names.internWrite($0)) } ?? .unknown,
                        indexKey: row.indexKey.map { self.names.internString($0) }
                    )
                )
            )
        }
        self.appendEvent(
            .page(
                PageCompletion(
                    id: id,
                    last: last.map { self.names.internString($0) },
                    time: self.loop.now
                )
            )
        )
    }

    private func recordOutcome(
        _ outcome: RecordedOutcome,
        of operation: RecordedOperation,
        id: UInt64
    ) {
        let now = self.loop.now
        switch outcome.verdict {
        case .done:
            let name = self.writeID(of: operation, operationID: id)
            let completion = SuccessfulOperation(
                id: id,
                write: name.map { .write($0) }
                    ?? self.observedValue(of: outcome.version, for: operation),
                previous: self.observedValue(of: outcome.previous, for: operation),
                timestamp: outcome.timestamp,
                time: now
            )
            self.appendEvent(.ok(completion))
        case .rejected:
            let rejection = FailedOperation(
                id: id,
                error: self.names.internString(outcome.error),
                previous: self.observedValue(of: outcome.previous, for: operation),
                time: now
            )
            self.appendEvent(.fail(rejection))
        case .unknown:
            self.appendEvent(
                .info(
                    IndeterminateOperation(
                        id: id,
                        error: self.names.internString(outcome.error),
                        time: now
                    )
                )
            )
        }
    }

    // MARK: Names

    /// Returns a write's name, or nil for a read.
    private func writeID(of operation: RecordedOperation, operationID id: UInt64)
        -> InternedWriteID?
    {
        guard operation.kind.isWrite else { return nil }
        return self.names.internWrite(
            operation.write ?? WriteIDsByVersion.syntheticWriteID(for: id)
        )
    }

    private func observedValue(
        of version: RecordedOutcome.ReportedItemVersion,
        for operation: RecordedOperation
    ) -> ObservedValue {
        switch version {
        case .unreported: return .unknown
        case .absent: return .nothing
        case .item(let write, let timestamp):
            // Match by timestamp first: a write that sets no `w` leaves an earlier write's in
            // place.
            let id = timestamp.flatMap {
                self.unnamed.operationID(at: $0, table: operation.table, key: operation.key)
            }
            if let id {
                return .write(self.names.internWrite(WriteIDsByVersion.syntheticWriteID(for: id)))
            }
            guard let write, !self.outdatedNames.contains(itemOf: operation) else {
                return .unknown
            }
            return .write(self.names.internWrite(write))
        }
    }

    /// Warns once that an update kept `w`, because the checker needs unique write names.
    private func warnOfReusedWriteID(of operation: RecordedOperation) {
        guard !self.hasWarnedOfReuse else { return }
        self.hasWarnedOfReuse = true
        let text =
            "an update of \(operation.table)/\(operation.key) left the attribute w unchanged: "
            + "set a unique w on every write, or the checker cannot tell the writes apart"
        self.appendEvent(
            .note(HistoryAnnotation(self.names.internString(text), time: self.loop.now))
        )
    }

    // MARK: Lines

    /// Adds a fault, heal, note or replica change to the history; false for an unknown kind.
    func annotateHistory(_ request: GatewayAPI.AnnotateHistoryRequest) -> Bool {
        if let change = request.replica {
            self.recordReplicaChange(change, at: request.at ?? self.loop.now)
            return true
        }
        var annotation = HistoryAnnotation(
            self.names.internString(request.text),
            time: request.at ?? self.loop.now
        )
        annotation.faultID = request.faultId.map { self.names.internString($0) }
        switch request.type ?? "note" {
        case "fault":
            // A fault of a kind or region that this gateway does not know keeps only its title.
            if let fault: RecordedFault = try? request.injected?.decoded(),
                fault.regions.allSatisfy(self.names.regions.contains)
            {
                annotation.injected = fault
            }
            self.appendEvent(.fault(annotation))
        case "heal": self.appendEvent(.heal(annotation))
        case "note": self.appendEvent(.note(annotation))
        default: return false
        }
        return true
    }

    /// Records that a request fault has just hit a request, which `text` describes for people.
    func recordFaultHit(text: String) {
        let text = self.names.internString(text)
        self.appendEvent(.fault(HistoryAnnotation(text, time: self.loop.now, isHit: true)))
    }

    func appendEvent(_ event: HistoryEvent) {
        self.writer.appendEvent(event, names: self.names)
        self.writeBufferedLines()
        self.namedCount += 1
        if self.namedCount == Self.namedMax {
            self.namedCount = 0
            self.names = HistoryStringTable(regions: self.names.regions)
        }
    }

    private func writeBufferedLines() {
        let lines = self.writer.takeBytes()
        self.file.append { $0.append(contentsOf: lines) }
    }
}

extension Operation {
    fileprivate var form: RecordedRequestKind {
        switch self {
        case .batchGetItem, .batchWriteItem: .batch
        case .transactGetItems, .transactWriteItems: .transaction
        case .statement: .statements
        case .write, .getItem, .query, .scan, .table, .stream, .load, .immediate, .searchVectors:
            .single
        }
    }
}
