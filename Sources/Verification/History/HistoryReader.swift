/// A streaming parser that emits a history event for each complete line.
///
/// The first line must be the header. Every other line must be a complete event of a known type, in
/// a region that the header or a `regions` line names. Memory is bounded by one line plus the
/// names.
public struct HistoryReader {
    /// The longest line, in bytes.
    public static let lineBytesMax = 1 << 20
    private static let newline = UInt8(ascii: "\n")

    /// Meaningful once the first line is read.
    public private(set) var header = HistoryHeader(host: .simulation, regions: [])
    public internal(set) var names = HistoryStringTable(regions: [])
    /// The number of the line read last, from one.
    public private(set) var line = 0
    private var hasHeader = false
    /// The header of the previous file, which this file must match.
    private var expected: HistoryHeader?
    /// The regions by rank, as this file currently names them.
    private var regions: [[UInt8]] = []
    private var skipsLines = false
    private(set) var parser = HistoryLineParser()
    /// The beginning of a line whose end has not come.
    private var partial: [UInt8] = []

    public init() {}

    /// Reads a header and then a later part of its file, without the `regions` lines in between.
    ///
    /// The regions of events are then only indexes into ``names``, which gains each unknown name.
    public static func skippingLines() -> HistoryReader {
        var reader = HistoryReader()
        reader.skipsLines = true
        return reader
    }

    /// Reads another file of a history, such as a node's apply log, with the same interned names.
    ///
    /// The files must agree on the rank of each region.
    public init(continuing former: HistoryReader) {
        self.names = former.names
        // A node that has just started has not written its header yet.
        self.expected = former.hasHeader ? former.header : former.expected
    }

    /// Reads lines that end within these bytes and keeps the rest.
    ///
    /// `visit` takes each event, and the number of its line.
    ///
    /// - Throws: the first line that is wrong; the reader cannot go on after it.
    public mutating func parseChunk(
        _ bytes: [UInt8],
        _ visit: (HistoryEvent, Int) throws(HistoryError) -> Void
    ) throws(HistoryError) {
        var start = 0
        while let end = Self.findNewline(in: bytes, from: start) {
            if self.partial.isEmpty {
                try self.readLine(in: bytes, range: start..<end, visit)
            } else {
                self.partial.append(contentsOf: bytes[start..<end])
                try self.readBufferedLine(visit)
            }
            start = end + 1
        }
        self.partial.append(contentsOf: bytes[start...])
        guard self.partial.count <= Self.lineBytesMax else {
            throw HistoryError(line: self.line + 1, "longer than \(Self.lineBytesMax) bytes")
        }
    }

    /// Reads an unterminated last line, and verifies that there was a header.
    public mutating func finish(
        _ visit: (HistoryEvent, Int) throws(HistoryError) -> Void
    ) throws(HistoryError) {
        if !self.partial.isEmpty { try self.readBufferedLine(visit) }
        guard self.hasHeader else {
            throw HistoryError(line: 1, "expected the header of a history, found no line")
        }
    }

    private mutating func readBufferedLine(
        _ visit: (HistoryEvent, Int) throws(HistoryError) -> Void
    ) throws(HistoryError) {
        let line = self.partial
        self.partial.removeAll(keepingCapacity: true)
        try self.readLine(in: line, range: 0..<line.count, visit)
    }

    private static func findNewline(in bytes: [UInt8], from start: Int) -> Int? {
        bytes.withUnsafeBufferPointer { bytes in
            var index = start
            while index < bytes.count {
                if bytes[index] == Self.newline { return index }
                index += 1
            }
            return nil
        }
    }

    private mutating func readLine(
        in bytes: [UInt8],
        range: Range<Int>,
        _ visit: (HistoryEvent, Int) throws(HistoryError) -> Void
    ) throws(HistoryError) {
        self.line += 1
        guard range.count <= Self.lineBytesMax else {
            throw HistoryError(line: self.line, "longer than \(Self.lineBytesMax) bytes")
        }
        let event: HistoryEvent?
        do throws(HistoryLineError) {
            event = try self.parseLine(in: bytes, range: range)
        } catch {
            throw HistoryError(line: self.line, error.message)
        }
        if let event { try visit(event, self.line) }
    }

    /// Parses a line, returning nil for the header or an empty line.
    private mutating func parseLine(
        in bytes: [UInt8],
        range: Range<Int>
    ) throws(HistoryLineError) -> HistoryEvent? {
        let isEmpty = bytes[range].allSatisfy { $0 == 0x20 || $0 == 0x09 || $0 == 0x0D }
        guard !isEmpty else { return nil }
        try bytes.withUnsafeBufferPointer { (bytes) throws(HistoryLineError) in
            try self.parser.parse(
                UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[range]))
            )
        }
        let type = self.parser.text[try self.byteRange(of: .type)]
        guard self.hasHeader else {
            try self.readHeader(type)
            return nil
        }
        return try self.readEvent(type: type)
    }

    // MARK: Lines

    private mutating func readHeader(_ type: ArraySlice<UInt8>) throws(HistoryLineError) {
        guard type.elementsEqual("history".utf8) else {
            throw HistoryLineError("expected the header of a history, {\"type\":\"history\",…}")
        }
        let format = try self.readNumber(.format)
        guard format == HistoryHeader.format else {
            throw HistoryLineError("format \(format) is unknown; this program reads 1")
        }
        let host = String(decoding: self.parser.text[try self.byteRange(of: .host)], as: UTF8.self)
        guard let host = HistoryRecorderKind(rawValue: host) else {
            throw HistoryLineError(
                "\"host\" must be \"simulation\" or \"gateway\", not \"\(host)\""
            )
        }
        let regions = try self.readRegionList()
        self.header = HistoryHeader(
            host: host,
            seed: self.readOptionalString(.seed),
            recording: self.readOptionalString(.recording),
            topology: self.readOptionalString(.topology),
            regions: regions
        )
        try self.useRegions(regions, source: "the first file")
        if let expected, !self.header.isSameRecording(as: expected) {
            throw HistoryLineError(
                "this file and the first are from different recordings; check them separately"
            )
        }
        self.hasHeader = true
    }

    private func readRegionList() throws(HistoryLineError) -> [String] {
        guard self.parser[.regions] == .names else {
            throw HistoryLineError("\"regions\" is missing: list the region names in rank order")
        }
        guard self.parser.list.count <= HistoryRegions.countMax else {
            throw HistoryLineError("more than \(HistoryRegions.countMax) regions")
        }
        let regions = self.parser.list.map { String(decoding: self.parser.text[$0], as: UTF8.self) }
        guard Set(regions).count == regions.count else {
            throw HistoryLineError("a region appears twice in \"regions\"")
        }
        return regions
    }

    /// Makes the line's list the one that names refer to; `source` has the regions known so far.
    private mutating func useRegions(_ regions: [String], source: String) throws(HistoryLineError) {
        guard let merged = HistoryRegions.merge(self.names.regions, regions) else {
            throw HistoryLineError("\"regions\" differ from those of \(source)")
        }
        self.names.regions = merged
        self.regions = self.parser.list.map { Array(self.parser.text[$0]) }
    }

    private enum LineType: String, CaseIterable {
        case invoke, ok, fail, info, unheard, left, ask, row, page, table, apply, delivery, final
        case settled, fault, heal, note, disassociate, drop, regions
    }

    private mutating func readEvent(type text: ArraySlice<UInt8>) throws(HistoryLineError)
        -> HistoryEvent
    {
        guard let type = Self.types.first(where: { $0.bytes.elementsEqual(text) })?.value else {
            let word = String(decoding: text, as: UTF8.self)
            if word == "history" { throw HistoryLineError("a second header") }
            let known = LineType.allCases.map(\.rawValue).joined(separator: ", ")
            throw HistoryLineError("unknown type \"\(word)\"; types are \(known)")
        }
        switch type {
        case .invoke: return .invoke(try self.readInvocation())
        case .ok: return .ok(try self.readCompletion())
        case .fail:
            return .fail(
                FailedOperation(
                    id: try self.readNumber(.id),
                    error: self.internField(.error),
                    previous: self.readObservedValue(.previous),
                    time: try self.readRequiredTime()
                )
            )
        case .info:
            let (id, error) = (try self.readNumber(.id), self.internField(.error))
            return .info(
                IndeterminateOperation(id: id, error: error, time: try self.readRequiredTime())
            )
        case .unheard: return .responseDropped(try self.readAbandonedOperation())
        case .left: return .abandoned(try self.readAbandonedOperation())
        case .ask: return .pageRequest(try self.readPageRequest())
        case .row:
            return .row(
                PageRow(
                    id: try self.readNumber(.id),
                    key: try self.readKey(),
                    write: self.readObservedValue(.write),
                    indexKey: self.internOptionalField(.place)
                )
            )
        case .page:
            let (id, last) = (try self.readNumber(.id), self.internOptionalField(.last))
            return .page(PageCompletion(id: id, last: last, time: try self.readRequiredTime()))
        case .settled: return .settled(try self.readRequiredTime())
        case .regions:
            let regions = try self.readRegionList()
            if !self.skipsLines { try self.useRegions(regions, source: "earlier lines") }
            return .regions(RegionListChange(regions, time: try self.readRequiredTime()))
        case .table: return .table(try self.readTableCreation())
        case .drop:
            let (name, region) = (try self.readTableName(), try self.readRegion())
            return .replicaDeletion(.init(name, in: region, time: try self.readRequiredTime()))
        case .disassociate:
            let (name, region) = (try self.readTableName(), try self.readRegion())
            return .disassociate(.init(name, in: region, time: try self.readRequiredTime()))
        case .apply: return .apply(try self.readApplyEvent())
        case .delivery: return .delivery(try self.readTriggerDelivery())
        case .final: return .final(try self.readFinalState())
        case .fault: return .fault(try self.readFault())
        case .heal:
            var heal = HistoryAnnotation(self.internField(.text), time: self.time)
            heal.faultID = self.internOptionalField(.faultId)
            return .heal(heal)
        case .note: return .note(HistoryAnnotation(self.internField(.text), time: self.time))
        }
    }

    private mutating func readTableCreation() throws(HistoryLineError) -> TableCreationEvent {
        let (name, region) = (try self.readTableName(), try self.readRegion())
        var origin: RegionRank?
        if case .name = self.parser[.from] { origin = try self.readRegion(.from) }
        return TableCreationEvent(
            name,
            in: region,
            from: origin,
            isPreloaded: self.readBool(.loaded),
            isStrong: self.readBool(.strong),
            time: try self.readRequiredTime()
        )
    }

    private mutating func readFault() throws(HistoryLineError) -> HistoryAnnotation {
        var fault = HistoryAnnotation(self.internField(.text), time: self.time)
        fault.faultID = self.internOptionalField(.faultId)
        if self.parser[.injected] == .fault, let injected = self.parser.fault {
            let regions =
                injected.regions + injected.wholeRegions + injected.downRegions
                + injected.membership.map { $0.name }
            for region in regions { _ = try self.rank(of: ArraySlice(region.utf8)) }
            fault.time = try self.readRequiredTime()
            fault.injected = injected
        } else if case .flag(let isHit) = self.parser[.hit] {
            fault.isHit = isHit
        } else if self.header.host == .gateway {
            fault.isHit = ReleasedFaultTitle.isHit(self.names.displayName(fault.text))
        }
        return fault
    }

    private func readAbandonedOperation() throws(HistoryLineError) -> AbandonedOperation {
        AbandonedOperation(id: try self.readNumber(.id), time: try self.readRequiredTime())
    }

    private mutating func readCompletion() throws(HistoryLineError) -> SuccessfulOperation {
        SuccessfulOperation(
            id: try self.readNumber(.id),
            write: self.readObservedValue(.write),
            previous: self.readObservedValue(.previous),
            timestamp: try self.readTimestamp(.stamp),
            time: try self.readRequiredTime()
        )
    }

    private static let types = HistoryKeyword.makeKeywords(for: LineType.self)
    private static let operations = HistoryKeyword.makeKeywords(for: OperationKind.self)
    private static let effects = HistoryKeyword.makeKeywords(for: IncrementOrAppend.self)
    private static let decisions = HistoryKeyword.makeKeywords(for: ApplyDecision.self)

    private mutating func readInvocation() throws(HistoryLineError) -> OperationInvocation {
        let allowed = "put, update, delete or get"
        let operation = try self.readKeyword(.operation, among: Self.operations, allowed: allowed)
        var write: InternedWriteID?
        if operation.isWrite {
            guard case .write(let name) = self.readObservedValue(.write) else {
                throw HistoryLineError("\"write\" is missing: a write needs a unique name")
            }
            write = name
        }
        var transaction: UInt64?
        if case .number(let first) = self.parser[.transaction] { transaction = first }
        var invocation = OperationInvocation(
            id: try self.readNumber(.id),
            client: try self.readClientID(),
            region: try self.readRegion(),
            operation: operation,
            key: try self.readKey(),
            write: write,
            condition: self.readCondition(),
            isConsistent: self.readBool(.consistent),
            transaction: transaction,
            time: try self.readRequiredTime()
        )
        invocation.request = try self.readWriteRequest()
        invocation.caller = self.internOptionalField(.caller)
        return invocation
    }

    private mutating func readWriteRequest() throws(HistoryLineError) -> WriteRequest? {
        guard let api = self.internOptionalField(.api) else { return nil }
        var request = WriteRequest(api: api)
        request.update = self.internOptionalField(.updateExpression)
        request.condition = self.internOptionalField(.conditionExpression)
        if case .name = self.parser[.effect] {
            request.effect = try self.readKeyword(
                .effect,
                among: Self.effects,
                allowed: "increment or append"
            )
        }
        if case .number(let digest) = self.parser[.digest] { request.digest = digest }
        if case .number(let hash) = self.parser[.attributes] { request.attributes = hash }
        if case .flag(let flag) = self.parser[.returnsValues] { request.returnsValues = flag }
        request.value = self.internOptionalField(.value)
        return request
    }

    private mutating func readApplyEvent() throws(HistoryLineError) -> ReplicaApplyEvent {
        let decision = try self.readKeyword(
            .decision,
            among: Self.decisions,
            allowed: "applied, older or same"
        )
        guard let timestamp = try self.readTimestamp(.stamp) else {
            throw self.missingFieldError(.stamp)
        }
        return ReplicaApplyEvent(
            node: try self.readNodeName(),
            region: try self.readRegion(),
            partition: try self.readNumber(.partition),
            sequence: try self.readNumber(.sequence),
            key: try self.readKey(),
            write: self.readObservedValue(.write),
            isDelete: self.readBool(.delete),
            timestamp: timestamp,
            decision: decision,
            comparedWith: try self.readTimestamp(.against),
            time: self.time
        )
    }

    private mutating func readTriggerDelivery() throws(HistoryLineError) -> TriggerDeliveryEvent {
        guard let timestamp = try self.readTimestamp(.stamp) else {
            throw self.missingFieldError(.stamp)
        }
        return TriggerDeliveryEvent(
            of: timestamp,
            key: try self.readKey(),
            node: try self.readNodeName(),
            region: try self.readRegion(),
            time: try self.readRequiredTime()
        )
    }

    private mutating func readFinalState() throws(HistoryLineError) -> FinalReplicaState {
        FinalReplicaState(
            node: try self.readNodeName(),
            region: try self.readRegion(),
            key: try self.readKey(),
            write: self.readObservedValue(.write),
            timestamp: try self.readTimestamp(.stamp),
            isDelete: self.readBool(.delete)
        )
    }

    // MARK: Fields

    func missingFieldError(_ field: HistoryField) -> HistoryLineError {
        HistoryLineError("\(field.label) is missing")
    }

    func byteRange(of field: HistoryField) throws(HistoryLineError) -> Range<Int> {
        guard case .name(let range) = self.parser[field] else {
            throw self.missingFieldError(field)
        }
        return range
    }

    /// Parses a field that must hold one of the known keywords.
    func readKeyword<Value>(
        _ field: HistoryField,
        among known: [HistoryKeyword<Value>],
        allowed: String
    ) throws(HistoryLineError) -> Value {
        let text = self.parser.text[try self.byteRange(of: field)]
        if let word = known.first(where: { $0.bytes.elementsEqual(text) }) { return word.value }
        let word = String(decoding: text, as: UTF8.self)
        throw HistoryLineError("\(field.label) must be \(allowed), not \"\(word)\"")
    }

    private func readOptionalString(_ field: HistoryField) -> String? {
        guard case .name(let range) = self.parser[field] else { return nil }
        return String(decoding: self.parser.text[range], as: UTF8.self)
    }

    func readNumber(_ field: HistoryField) throws(HistoryLineError) -> UInt64 {
        guard case .number(let number) = self.parser[field] else {
            throw self.missingFieldError(field)
        }
        return number
    }

    func readBool(_ field: HistoryField) -> Bool { self.parser[field] == .flag(true) }

    private func readTimestamp(_ field: HistoryField) throws(HistoryLineError) -> HistoryTimestamp?
    {
        guard case .timestamp(let timestamp) = self.parser[field] else { return nil }
        // A node can receive a new region's write before it learns of that region.
        guard Int(timestamp.region) < self.names.regions.count || self.skipsLines else {
            throw HistoryLineError(
                "\(field.label) refers to region \(timestamp.region), which is not in the header"
            )
        }
        return timestamp
    }

    private var time: HistoryTime? {
        if case .number(let time) = self.parser[.virtual] { return time }
        if case .number(let time) = self.parser[.monotonic] { return time }
        return nil
    }

    func readRequiredTime() throws(HistoryLineError) -> HistoryTime {
        guard let time = self.time else {
            throw HistoryLineError("\"virtual\" or \"monotonic\" is missing")
        }
        return time
    }

    mutating func readTableName() throws(HistoryLineError) -> InternedTable {
        let table = try self.byteRange(of: .table)
        return self.parser.text.withUnsafeBytes { text in
            self.names.internTable(UnsafeRawBufferPointer(rebasing: text[table]))
        }
    }

    mutating func readRegion(_ field: HistoryField = .region) throws(HistoryLineError)
        -> RegionRank
    {
        try self.rank(of: self.parser.text[try self.byteRange(of: field)])
    }

    private mutating func rank(of name: ArraySlice<UInt8>) throws(HistoryLineError) -> RegionRank {
        if let rank = self.regions.firstIndex(where: { $0.elementsEqual(name) }) {
            return RegionRank(rank)
        }
        let text = String(decoding: name, as: UTF8.self)
        guard self.skipsLines, self.regions.count < HistoryRegions.countMax else {
            throw HistoryLineError("the header has no region \"\(text)\"")
        }
        self.regions.append(Array(name))
        self.names.regions.append(text)
        return RegionRank(self.regions.count - 1)
    }

    private mutating func readKey() throws(HistoryLineError) -> InternedKey {
        let table = try self.byteRange(of: .table)
        let key = try self.byteRange(of: .key)
        return self.parser.text.withUnsafeBytes { text in
            self.names.internKey(
                UnsafeRawBufferPointer(rebasing: text[key]),
                table: UnsafeRawBufferPointer(rebasing: text[table])
            )
        }
    }

    private mutating func readNodeName() throws(HistoryLineError) -> InternedNode {
        let range = try self.byteRange(of: .node)
        return self.parser.text.withUnsafeBytes { text in
            self.names.internNode(UnsafeRawBufferPointer(rebasing: text[range]))
        }
    }

    private mutating func readObservedValue(_ field: HistoryField) -> ObservedValue {
        switch self.parser[field] {
        case .null: .nothing
        case .name(let range): .write(self.internWriteID(range))
        case .absent, .number, .flag, .names, .fault, .timestamp, .previous, .exists: .unknown
        }
    }

    private mutating func internWriteID(_ range: Range<Int>) -> InternedWriteID {
        self.parser.text.withUnsafeBytes { text in
            self.names.internWrite(UnsafeRawBufferPointer(rebasing: text[range]))
        }
    }

    private mutating func readCondition() -> WriteCondition {
        switch self.parser[.condition] {
        case .previous(let range): .previous(self.internWriteID(range))
        case .exists(let exists): .exists(exists)
        case .absent, .null, .number, .flag, .name, .names, .fault, .timestamp: .none
        }
    }

    func readClientID() throws(HistoryLineError) -> UInt32 {
        let number = try self.readNumber(.client)
        guard let client = UInt32(exactly: number) else {
            throw HistoryLineError("\"client\" must be below 2^32, not \(number)")
        }
        return client
    }

    /// Interns a field's text, or returns nil if the field is absent.
    mutating func internOptionalField(_ field: HistoryField) -> InternedString? {
        guard case .name = self.parser[field] else { return nil }
        return self.internField(field)
    }

    /// Interns a field's text, or the empty string if the field is absent.
    private mutating func internField(_ field: HistoryField) -> InternedString {
        guard case .name(let range) = self.parser[field] else { return self.names.internString("") }
        return self.parser.text.withUnsafeBytes { text in
            self.names.internString(UnsafeRawBufferPointer(rebasing: text[range]))
        }
    }
}

/// An enum case with its keyword as bytes, so that matching allocates no strings.
struct HistoryKeyword<Value: RawRepresentable<String> & CaseIterable & Sendable>: Sendable {
    let bytes: [UInt8]
    let value: Value

    static func makeKeywords(for type: Value.Type) -> [Self] {
        type.allCases.map { Self(bytes: Array($0.rawValue.utf8), value: $0) }
    }
}
