/// A streaming parser that emits a history event for each complete line.
///
/// The first line must be the header. Every other line must be a complete event of a known type, in
/// a region that the header names. Memory is bounded by one line plus the names.
public struct HistoryReader {
    /// The longest line, in bytes.
    public static let lineBytesMax = 1 << 20
    private static let newline = UInt8(ascii: "\n")

    /// Meaningful once the first line is read.
    public private(set) var header = HistoryHeader(host: .simulation, regions: [])
    public internal(set) var names = HistoryNames(regions: [])
    /// The number of the line read last, from one.
    public private(set) var line = 0
    private var hasHeader = false
    /// The header of the previous file, which this file must match.
    private var expected: HistoryHeader?
    /// By rank.
    private var regions: [[UInt8]] = []
    private(set) var parser = HistoryLineParser()
    /// The beginning of a line whose end has not come.
    private var partial: [UInt8] = []

    public init() {}

    /// Reads another file of a history, such as a node's apply log, with the same interned names.
    ///
    /// The files must name the same regions.
    public init(continuing former: HistoryReader) {
        self.names = former.names
        self.expected = former.header
    }

    /// Reads lines that end within these bytes and keeps the rest.
    ///
    /// `visit` takes each event, and the number of its line.
    ///
    /// - Throws: the first line that is wrong; the reader cannot go on after it.
    public mutating func feed(
        _ bytes: [UInt8],
        _ visit: (HistoryEvent, Int) throws(HistoryError) -> Void
    ) throws(HistoryError) {
        var start = 0
        while let end = Self.newline(in: bytes, from: start) {
            if self.partial.isEmpty {
                try self.read(bytes, start..<end, visit)
            } else {
                self.partial.append(contentsOf: bytes[start..<end])
                try self.readPartial(visit)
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
        if !self.partial.isEmpty { try self.readPartial(visit) }
        guard self.hasHeader else {
            throw HistoryError(line: 1, "expected the header of a history, found no line")
        }
    }

    private mutating func readPartial(
        _ visit: (HistoryEvent, Int) throws(HistoryError) -> Void
    ) throws(HistoryError) {
        let line = self.partial
        self.partial.removeAll(keepingCapacity: true)
        try self.read(line, 0..<line.count, visit)
    }

    private static func newline(in bytes: [UInt8], from start: Int) -> Int? {
        bytes.withUnsafeBufferPointer { bytes in
            var index = start
            while index < bytes.count {
                if bytes[index] == Self.newline { return index }
                index += 1
            }
            return nil
        }
    }

    private mutating func read(
        _ bytes: [UInt8],
        _ range: Range<Int>,
        _ visit: (HistoryEvent, Int) throws(HistoryError) -> Void
    ) throws(HistoryError) {
        self.line += 1
        guard range.count <= Self.lineBytesMax else {
            throw HistoryError(line: self.line, "longer than \(Self.lineBytesMax) bytes")
        }
        let event: HistoryEvent?
        do throws(LineError) {
            event = try self.event(bytes, range)
        } catch {
            throw HistoryError(line: self.line, error.message)
        }
        if let event { try visit(event, self.line) }
    }

    /// Parses a line, returning nil for the header or an empty line.
    private mutating func event(
        _ bytes: [UInt8],
        _ range: Range<Int>
    ) throws(LineError) -> HistoryEvent? {
        let isEmpty = bytes[range].allSatisfy { $0 == 0x20 || $0 == 0x09 || $0 == 0x0D }
        guard !isEmpty else { return nil }
        try bytes.withUnsafeBufferPointer { (bytes) throws(LineError) in
            try self.parser.parse(
                UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[range]))
            )
        }
        let type = self.parser.text[try self.range(.type)]
        guard self.hasHeader else {
            try self.readHeader(type)
            return nil
        }
        return try self.event(type: type)
    }

    // MARK: Lines

    private mutating func readHeader(_ type: ArraySlice<UInt8>) throws(LineError) {
        guard type.elementsEqual("history".utf8) else {
            throw LineError("expected the header of a history, {\"type\":\"history\",…}")
        }
        let format = try self.number(.format)
        guard format == HistoryHeader.format else {
            throw LineError("format \(format) is unknown; this program reads 1")
        }
        let host = String(decoding: self.parser.text[try self.range(.host)], as: UTF8.self)
        guard let host = HistoryHost(rawValue: host) else {
            throw LineError("\"host\" must be \"simulation\" or \"gateway\", not \"\(host)\"")
        }
        guard self.parser[.regions] == .names else {
            throw LineError("\"regions\" is missing: list the region names in rank order")
        }
        let ranges = self.parser.list
        guard ranges.count <= 256 else { throw LineError("more than 256 regions") }
        var regions: [String] = []
        for range in ranges {
            let name = Array(self.parser.text[range])
            guard !self.regions.contains(name) else {
                throw LineError("a region appears twice in \"regions\"")
            }
            self.regions.append(name)
            regions.append(String(decoding: name, as: UTF8.self))
        }
        self.header = HistoryHeader(
            host: host,
            seed: self.optionalText(.seed),
            recording: self.optionalText(.recording),
            topology: self.optionalText(.topology),
            regions: regions
        )
        if let expected {
            guard expected.regions == regions else {
                throw LineError("\"regions\" differ from those of the first file")
            }
            guard self.header.isSameRecording(as: expected) else {
                throw LineError(
                    "this file and the first are from different recordings; check them separately"
                )
            }
        } else {
            self.names = HistoryNames(regions: regions)
        }
        self.hasHeader = true
    }

    private enum LineType: String, CaseIterable {
        case invoke, ok, fail, info, unheard, left, ask, row, page, table, apply, delivery, final
        case settled, fault, heal, note, disassociate
    }

    private mutating func event(type text: ArraySlice<UInt8>) throws(LineError) -> HistoryEvent {
        guard let type = Self.types.first(where: { $0.bytes.elementsEqual(text) })?.value else {
            let word = String(decoding: text, as: UTF8.self)
            if word == "history" { throw LineError("a second header") }
            let known = LineType.allCases.map(\.rawValue).joined(separator: ", ")
            throw LineError("unknown type \"\(word)\"; types are \(known)")
        }
        switch type {
        case .invoke: return .invoke(try self.invocation())
        case .ok: return .ok(try self.completion())
        case .fail:
            return .fail(
                FailedOperation(
                    id: try self.number(.id),
                    error: self.textName(.error),
                    previous: self.observed(.previous),
                    time: try self.requiredTime()
                )
            )
        case .info:
            let (id, error) = (try self.number(.id), self.textName(.error))
            return .info(IndeterminateOperation(id: id, error: error, time: try self.requiredTime()))
        case .unheard: return .responseDropped(try self.abandonedOperation())
        case .left: return .abandoned(try self.abandonedOperation())
        case .ask: return .pageRequest(try self.pageRequest())
        case .row:
            return .row(
                PageRow(
                    id: try self.number(.id),
                    key: try self.key(),
                    write: self.observed(.write),
                    indexKey: self.optionalName(.place)
                )
            )
        case .page:
            let (id, last) = (try self.number(.id), self.optionalName(.last))
            return .page(PageEnd(id: id, last: last, time: try self.requiredTime()))
        case .settled: return .settled(try self.requiredTime())
        case .table:
            let name = try self.table()
            let region = try self.region()
            var origin: RegionRank?
            if case .name = self.parser[.from] { origin = try self.region(.from) }
            var creation = TableCreationEvent(name, in: region, from: origin, time: try self.requiredTime())
            creation.isLoaded = self.flag(.loaded)
            creation.isStrong = self.flag(.strong)
            return .table(creation)
        case .disassociate:
            let (name, region) = (try self.table(), try self.region())
            return .disassociate(.init(name, in: region, time: try self.requiredTime()))
        case .apply: return .apply(try self.applyEvent())
        case .delivery: return .delivery(try self.delivery())
        case .final: return .final(try self.finalState())
        case .fault: return .fault(HistoryNote(self.textName(.text), time: self.time))
        case .heal: return .heal(HistoryNote(self.textName(.text), time: self.time))
        case .note: return .note(HistoryNote(self.textName(.text), time: self.time))
        }
    }

    private func abandonedOperation() throws(LineError) -> AbandonedOperation {
        AbandonedOperation(id: try self.number(.id), time: try self.requiredTime())
    }

    private mutating func completion() throws(LineError) -> Completion {
        Completion(
            id: try self.number(.id),
            write: self.observed(.write),
            previous: self.observed(.previous),
            timestamp: try self.timestamp(.stamp),
            time: try self.requiredTime()
        )
    }

    private static let types = HistoryKeyword.all(of: LineType.self)
    private static let operations = HistoryKeyword.all(of: OperationKind.self)
    private static let effects = HistoryKeyword.all(of: UpdateEffect.self)
    private static let decisions = HistoryKeyword.all(of: ApplyDecision.self)

    private mutating func invocation() throws(LineError) -> Invocation {
        let allowed = "put, update, delete or get"
        let operation = try self.keyword(.operation, among: Self.operations, allowed)
        var write: WriteName?
        if operation.isWrite {
            guard case .write(let name) = self.observed(.write) else {
                throw LineError("\"write\" is missing: a write needs a unique name")
            }
            write = name
        }
        var transaction: UInt64?
        if case .number(let first) = self.parser[.transaction] { transaction = first }
        var invocation = Invocation(
            id: try self.number(.id),
            client: try self.client(),
            region: try self.region(),
            operation: operation,
            key: try self.key(),
            write: write,
            condition: self.condition(),
            isConsistent: self.flag(.consistent),
            transaction: transaction,
            time: try self.requiredTime()
        )
        invocation.request = try self.writeRequest()
        return invocation
    }

    private mutating func writeRequest() throws(LineError) -> WriteRequest? {
        guard let api = self.optionalName(.api) else { return nil }
        var request = WriteRequest(api: api)
        request.update = self.optionalName(.updateExpression)
        request.condition = self.optionalName(.conditionExpression)
        if case .name = self.parser[.effect] {
            request.effect = try self.keyword(.effect, among: Self.effects, "increment or append")
        }
        if case .number(let digest) = self.parser[.digest] { request.digest = digest }
        request.value = self.optionalName(.value)
        return request
    }

    private mutating func applyEvent() throws(LineError) -> ApplyEvent {
        let decision = try self.keyword(.decision, among: Self.decisions, "applied, older or same")
        guard let timestamp = try self.timestamp(.stamp) else { throw self.missingFieldError(.stamp) }
        return ApplyEvent(
            node: try self.node(),
            region: try self.region(),
            partition: try self.number(.partition),
            sequence: try self.number(.sequence),
            key: try self.key(),
            write: self.observed(.write),
            isDelete: self.flag(.delete),
            timestamp: timestamp,
            decision: decision,
            against: try self.timestamp(.against),
            time: self.time
        )
    }

    private mutating func delivery() throws(LineError) -> TriggerDeliveryEvent {
        guard let timestamp = try self.timestamp(.stamp) else { throw self.missingFieldError(.stamp) }
        return TriggerDeliveryEvent(
            of: timestamp,
            key: try self.key(),
            node: try self.node(),
            region: try self.region(),
            time: try self.requiredTime()
        )
    }

    private mutating func finalState() throws(LineError) -> FinalState {
        FinalState(
            node: try self.node(),
            region: try self.region(),
            key: try self.key(),
            write: self.observed(.write),
            timestamp: try self.timestamp(.stamp),
            isDelete: self.flag(.delete)
        )
    }

    // MARK: Fields

    func missingFieldError(_ field: HistoryField) -> LineError {
        LineError("\(field.label) is missing")
    }

    func range(_ field: HistoryField) throws(LineError) -> Range<Int> {
        guard case .name(let range) = self.parser[field] else { throw self.missingFieldError(field) }
        return range
    }

    /// Parses a field that must hold one of the known keywords.
    func keyword<Value>(
        _ field: HistoryField,
        among known: [HistoryKeyword<Value>],
        _ allowed: String
    ) throws(LineError) -> Value {
        let text = self.parser.text[try self.range(field)]
        if let word = known.first(where: { $0.bytes.elementsEqual(text) }) { return word.value }
        let word = String(decoding: text, as: UTF8.self)
        throw LineError("\(field.label) must be \(allowed), not \"\(word)\"")
    }

    private func optionalText(_ field: HistoryField) -> String? {
        guard case .name(let range) = self.parser[field] else { return nil }
        return String(decoding: self.parser.text[range], as: UTF8.self)
    }

    func number(_ field: HistoryField) throws(LineError) -> UInt64 {
        guard case .number(let number) = self.parser[field] else { throw self.missingFieldError(field) }
        return number
    }

    func flag(_ field: HistoryField) -> Bool { self.parser[field] == .flag(true) }

    private func timestamp(_ field: HistoryField) throws(LineError) -> HistoryTimestamp? {
        guard case .timestamp(let timestamp) = self.parser[field] else { return nil }
        guard Int(timestamp.region) < self.header.regions.count else {
            throw LineError(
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

    func requiredTime() throws(LineError) -> HistoryTime {
        guard let time = self.time else {
            throw LineError("\"virtual\" or \"monotonic\" is missing")
        }
        return time
    }

    mutating func table() throws(LineError) -> TableName {
        let table = try self.range(.table)
        return self.parser.text.withUnsafeBytes { text in
            self.names.table(UnsafeRawBufferPointer(rebasing: text[table]))
        }
    }

    func region(_ field: HistoryField = .region) throws(LineError) -> RegionRank {
        let name = self.parser.text[try self.range(field)]
        guard let rank = self.regions.firstIndex(where: { $0.elementsEqual(name) }) else {
            throw LineError("the header has no region \"\(String(decoding: name, as: UTF8.self))\"")
        }
        return RegionRank(rank)
    }

    private mutating func key() throws(LineError) -> KeyName {
        let table = try self.range(.table)
        let key = try self.range(.key)
        return self.parser.text.withUnsafeBytes { text in
            self.names.key(
                UnsafeRawBufferPointer(rebasing: text[key]),
                table: UnsafeRawBufferPointer(rebasing: text[table])
            )
        }
    }

    private mutating func node() throws(LineError) -> NodeName {
        let range = try self.range(.node)
        return self.parser.text.withUnsafeBytes { text in
            self.names.node(UnsafeRawBufferPointer(rebasing: text[range]))
        }
    }

    private mutating func observed(_ field: HistoryField) -> ObservedValue {
        switch self.parser[field] {
        case .null: .nothing
        case .name(let range): .write(self.writeName(range))
        case .absent, .number, .flag, .names, .timestamp, .previous, .exists: .unknown
        }
    }

    private mutating func writeName(_ range: Range<Int>) -> WriteName {
        self.parser.text.withUnsafeBytes { text in
            self.names.write(UnsafeRawBufferPointer(rebasing: text[range]))
        }
    }

    private mutating func condition() -> WriteCondition {
        switch self.parser[.condition] {
        case .previous(let range): .previous(self.writeName(range))
        case .exists(let exists): .exists(exists)
        case .absent, .null, .number, .flag, .name, .names, .timestamp: .none
        }
    }

    func client() throws(LineError) -> UInt32 {
        let number = try self.number(.client)
        guard let client = UInt32(exactly: number) else {
            throw LineError("\"client\" must be below 2^32, not \(number)")
        }
        return client
    }

    /// Interns a field's text, or returns nil if the field is absent.
    mutating func optionalName(_ field: HistoryField) -> TextName? {
        guard case .name = self.parser[field] else { return nil }
        return self.textName(field)
    }

    /// Interns a field's text, or the empty string if the field is absent.
    private mutating func textName(_ field: HistoryField) -> TextName {
        guard case .name(let range) = self.parser[field] else { return self.names.text("") }
        return self.parser.text.withUnsafeBytes { text in
            self.names.text(UnsafeRawBufferPointer(rebasing: text[range]))
        }
    }
}

/// An enum case with its keyword as bytes, so that matching allocates no strings.
struct HistoryKeyword<Value: RawRepresentable<String> & CaseIterable & Sendable>: Sendable {
    let bytes: [UInt8]
    let value: Value

    static func all(of type: Value.Type) -> [Self] {
        type.allCases.map { Self(bytes: Array($0.rawValue.utf8), value: $0) }
    }
}
