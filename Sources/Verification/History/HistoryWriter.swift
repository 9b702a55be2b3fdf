/// Writes events as JSON lines into a buffer, which the host drains with ``takeBytes()``.
///
/// The first line is the header. Names may hold any bytes. Those that are not UTF-8 are written as
/// `\udc80`…`\udcff`, one per byte (Python's `surrogateescape`, PEP 383), so that the file is valid
/// JSON and nothing is lost.
public struct HistoryWriter: Sendable {
    private var bytes: [UInt8] = []
    private let host: HistoryRecorderKind
    private let clock: StaticString
    private var regions: [[UInt8]] = []

    public init(header: HistoryHeader) {
        self.host = header.host
        switch header.host {
        case .simulation: self.clock = "virtual"
        case .gateway: self.clock = "monotonic"
        }
        self.appendRaw("{\"type\":\"history\",\"format\":")
        self.appendDecimal(HistoryHeader.format)
        let texts: [(StaticString, String?)] = [
            ("host", header.host.rawValue), ("seed", header.seed),
            ("recording", header.recording), ("topology", header.topology),
        ]
        for case (let name, let text?) in texts {
            self.appendField(name, text: ArraySlice(text.utf8))
        }
        self.appendRegions(header.regions)
        self.appendRaw("}\n")
    }

    /// Writes the list of regions, whose names the following lines use.
    private mutating func appendRegions(_ regions: [String]) {
        self.regions = regions.map { Array($0.utf8) }
        self.appendRaw(",\"regions\":[")
        for (rank, region) in self.regions.enumerated() {
            if rank > 0 { self.bytes.append(UInt8(ascii: ",")) }
            self.appendString(region[...])
        }
        self.appendRaw("]")
    }

    public var pendingBytes: Int { self.bytes.count }

    /// Returns and clears the bytes written since the last call.
    public mutating func takeBytes() -> [UInt8] {
        let taken = self.bytes
        self.bytes = []
        return taken
    }

    public mutating func appendEvent(_ event: HistoryEvent, names: HistoryStringTable) {
        switch event {
        case .invoke(let invocation): self.appendInvocation(invocation, names: names)
        case .ok(let completion): self.appendCompletion(completion, names: names)
        case .fail(let rejection):
            self.appendRaw("{\"type\":\"fail\"")
            self.appendField("id", rejection.id)
            self.appendField("error", text: names.byteSlice(rejection.error))
            self.appendField("previous", value: rejection.previous, names: names)
            self.appendField(self.clock, rejection.time)
        case .info(let info):
            self.appendRaw("{\"type\":\"info\"")
            self.appendField("id", info.id)
            self.appendField("error", text: names.byteSlice(info.error))
            self.appendField(self.clock, info.time)
        case .responseDropped(let departure), .abandoned(let departure):
            let isLeft = if case .abandoned = event { true } else { false }
            self.appendRaw(isLeft ? "{\"type\":\"left\"" : "{\"type\":\"unheard\"")
            self.appendField("id", departure.id)
            self.appendField(self.clock, departure.time)
        case .pageRequest(let request): self.appendPageRequest(request, names: names)
        case .row(let row):
            self.appendRaw("{\"type\":\"row\"")
            self.appendField("id", row.id)
            self.appendTableAndKey(row.key, names: names)
            self.appendField("write", value: row.write, names: names)
            if let indexKey = row.indexKey {
                self.appendField("place", text: names.byteSlice(indexKey))
            }
        case .page(let end):
            self.appendRaw("{\"type\":\"page\"")
            self.appendField("id", end.id)
            if let last = end.last { self.appendField("last", text: names.byteSlice(last)) }
            self.appendField(self.clock, end.time)
        case .settled(let time):
            self.appendRaw("{\"type\":\"settled\"")
            self.appendField(self.clock, time)
        case .regions(let change):
            self.appendRaw("{\"type\":\"regions\"")
            self.appendRegions(change.regions)
            self.appendField(self.clock, change.time)
        case .table(let creation): self.appendTableCreation(creation, names: names)
        case .replicaDeletion(let request):
            self.appendRaw("{\"type\":\"drop\"")
            self.appendField("region", text: self.regionName(request.region))
            self.appendField("table", text: names.byteSlice(request.table))
            self.appendField(self.clock, request.time)
        case .disassociate(let request):
            self.appendRaw("{\"type\":\"disassociate\"")
            self.appendField("region", text: self.regionName(request.region))
            self.appendField("table", text: names.byteSlice(request.table))
            self.appendField(self.clock, request.time)
        case .apply(let application): self.appendApplyEvent(application, names: names)
        case .delivery(let delivery):
            self.appendRaw("{\"type\":\"delivery\"")
            self.appendField("node", text: names.byteSlice(delivery.node))
            self.appendField("region", text: self.regionName(delivery.region))
            self.appendTableAndKey(delivery.key, names: names)
            self.appendField("stamp", delivery.timestamp)
            self.appendField(self.clock, delivery.time)
        case .final(let state): self.appendFinalState(state, names: names)
        case .fault(let note): self.appendFault(note, names: names)
        case .heal(let note): self.appendAnnotation(type: "heal", note, names: names)
        case .note(let note): self.appendAnnotation(type: "note", note, names: names)
        }
        self.appendRaw("}\n")
    }

    private mutating func appendTableCreation(
        _ creation: TableCreationEvent,
        names: HistoryStringTable
    ) {
        self.appendRaw("{\"type\":\"table\"")
        self.appendField("region", text: self.regionName(creation.region))
        self.appendField("table", text: names.byteSlice(creation.table))
        if let origin = creation.origin { self.appendField("from", text: self.regionName(origin)) }
        if creation.isPreloaded { self.appendRaw(",\"loaded\":true") }
        if creation.isStrong { self.appendRaw(",\"strong\":true") }
        self.appendField(self.clock, creation.time)
    }

    private mutating func appendInvocation(
        _ invocation: OperationInvocation,
        names: HistoryStringTable
    ) {
        self.appendRaw("{\"type\":\"invoke\"")
        self.appendField("id", invocation.id)
        self.appendField("client", UInt64(invocation.client))
        if let name = invocation.caller { self.appendField("caller", text: names.byteSlice(name)) }
        self.appendField("region", text: self.regionName(invocation.region))
        self.appendField("operation", word: invocation.operation.rawValue)
        self.appendTableAndKey(invocation.key, names: names)
        if let write = invocation.write { self.appendField("write", text: names.byteSlice(write)) }
        switch invocation.condition {
        case .none: break
        case .previous(let write):
            self.appendRaw(",\"condition\":{\"previous\":")
            self.appendString(names.byteSlice(write))
            self.appendRaw("}")
        case .exists(let exists):
            self.appendRaw(",\"condition\":{\"exists\":")
            self.appendRaw(exists ? "true}" : "false}")
        }
        if invocation.isConsistent { self.appendRaw(",\"consistent\":true") }
        if let transaction = invocation.transaction { self.appendField("transaction", transaction) }
        if let request = invocation.request { self.appendWriteRequest(request, names: names) }
        self.appendField(self.clock, invocation.time)
    }

    private mutating func appendWriteRequest(_ request: WriteRequest, names: HistoryStringTable) {
        self.appendField("api", text: names.byteSlice(request.api))
        if let text = request.update {
            self.appendField("updateExpression", text: names.byteSlice(text))
        }
        if let text = request.condition {
            self.appendField("conditionExpression", text: names.byteSlice(text))
        }
        if let effect = request.effect { self.appendField("effect", word: effect.rawValue) }
        if let digest = request.digest { self.appendField("digest", digest) }
        if let hash = request.attributes { self.appendField("attributes", hash) }
        if request.returnsValues { self.appendRaw(",\"returnsValues\":true") }
        if let text = request.value { self.appendField("value", text: names.byteSlice(text)) }
    }

    private mutating func appendPageRequest(_ request: PageRequest, names: HistoryStringTable) {
        self.appendRaw("{\"type\":\"ask\"")
        self.appendField("id", request.id)
        self.appendField("client", UInt64(request.client))
        if let name = request.caller { self.appendField("caller", text: names.byteSlice(name)) }
        self.appendField("region", text: self.regionName(request.region))
        self.appendField("table", text: names.byteSlice(request.table))
        if let index = request.index { self.appendField("index", text: names.byteSlice(index)) }
        self.appendField("order", text: names.byteSlice(request.keyTypes))
        if let prefix = request.prefix { self.appendField("prefix", text: names.byteSlice(prefix)) }
        if let range = request.range {
            self.appendField("where", word: range.relation.rawValue)
            self.appendField("from", text: names.byteSlice(range.from))
            if let to = range.to { self.appendField("to", text: names.byteSlice(to)) }
        }
        if let segment = request.segment {
            self.appendField("segment", segment.number)
            self.appendField("segments", segment.count)
        }
        if let filter = request.filter { self.appendField("filter", text: names.byteSlice(filter)) }
        if request.isPartial { self.appendRaw(",\"partial\":true") }
        if request.isBackward { self.appendRaw(",\"backward\":true") }
        if request.isConsistent { self.appendRaw(",\"consistent\":true") }
        if let limit = request.limit { self.appendField("limit", limit) }
        if let after = request.after { self.appendField("after", text: names.byteSlice(after)) }
        self.appendField(self.clock, request.time)
    }

    private mutating func appendCompletion(
        _ completion: SuccessfulOperation,
        names: HistoryStringTable
    ) {
        self.appendRaw("{\"type\":\"ok\"")
        self.appendField("id", completion.id)
        self.appendField("write", value: completion.write, names: names)
        self.appendField("previous", value: completion.previous, names: names)
        if let timestamp = completion.timestamp { self.appendField("stamp", timestamp) }
        self.appendField(self.clock, completion.time)
    }

    private mutating func appendApplyEvent(
        _ application: ReplicaApplyEvent,
        names: HistoryStringTable
    ) {
        self.appendRaw("{\"type\":\"apply\"")
        self.appendField("node", text: names.byteSlice(application.node))
        self.appendField("region", text: self.regionName(application.region))
        self.appendField("partition", application.partition)
        self.appendField("sequence", application.sequence)
        self.appendTableAndKey(application.key, names: names)
        self.appendField("write", value: application.write, names: names)
        if application.isDelete { self.appendRaw(",\"delete\":true") }
        self.appendField("stamp", application.timestamp)
        self.appendField("decision", word: application.decision.rawValue)
        if let against = application.comparedWith { self.appendField("against", against) }
        if let time = application.time { self.appendField(self.clock, time) }
    }

    private mutating func appendFinalState(_ state: FinalReplicaState, names: HistoryStringTable) {
        self.appendRaw("{\"type\":\"final\"")
        self.appendField("node", text: names.byteSlice(state.node))
        self.appendField("region", text: self.regionName(state.region))
        self.appendTableAndKey(state.key, names: names)
        self.appendField("write", value: state.write, names: names)
        if let timestamp = state.timestamp { self.appendField("stamp", timestamp) }
        self.appendRaw(state.isDelete ? ",\"delete\":true" : ",\"delete\":false")
    }

    private mutating func appendFault(_ fault: HistoryAnnotation, names: HistoryStringTable) {
        self.appendAnnotation(type: "fault", fault, names: names)
        if fault.isHit {
            self.appendRaw(",\"hit\":true")
        } else if self.host == .gateway {
            // Without the field, the reader would infer it from the text.
            self.appendRaw(",\"hit\":false")
        }
        if let injected = fault.injected { self.appendInjected(injected) }
    }

    private mutating func appendAnnotation(
        type: StaticString,
        _ note: HistoryAnnotation,
        names: HistoryStringTable
    ) {
        self.appendRaw("{\"type\":\"")
        self.appendRaw(type)
        self.appendRaw("\"")
        self.appendField("text", text: names.byteSlice(note.text))
        if let time = note.time { self.appendField(self.clock, time) }
        if let id = note.faultID { self.appendField("faultId", text: names.byteSlice(id)) }
    }

    private func regionName(_ rank: RegionRank) -> ArraySlice<UInt8> {
        precondition(Int(rank) < self.regions.count, "a region that the file does not name")
        return self.regions[Int(rank)][...]
    }

    // MARK: JSON

    mutating func appendRaw(_ text: StaticString) {
        self.bytes.append(
            contentsOf: UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
        )
    }

    mutating func appendFieldName(_ name: StaticString) {
        self.appendRaw(",\"")
        self.appendRaw(name)
        self.appendRaw("\":")
    }

    private mutating func appendField(_ name: StaticString, _ number: UInt64) {
        self.appendFieldName(name)
        self.appendDecimal(number)
    }

    private mutating func appendField(_ name: StaticString, text: ArraySlice<UInt8>) {
        self.appendFieldName(name)
        self.appendString(text)
    }

    /// A word that needs no escapes.
    mutating func appendField(_ name: StaticString, word: String) {
        self.appendFieldName(name)
        self.appendRaw("\"")
        self.bytes.append(contentsOf: word.utf8)
        self.appendRaw("\"")
    }

    private mutating func appendField(
        _ name: StaticString,
        value observed: ObservedValue,
        names: HistoryStringTable
    ) {
        switch observed {
        case .unknown: break
        case .nothing:
            self.appendFieldName(name)
            self.appendRaw("null")
        case .write(let write): self.appendField(name, text: names.byteSlice(write))
        }
    }

    private mutating func appendField(_ name: StaticString, _ timestamp: HistoryTimestamp) {
        self.appendFieldName(name)
        self.appendRaw("[")
        self.appendDecimal(timestamp.time)
        self.appendRaw(",")
        self.appendDecimal(UInt64(timestamp.region))
        self.appendRaw("]")
    }

    private mutating func appendTableAndKey(_ key: InternedKey, names: HistoryStringTable) {
        self.appendField("table", text: names.tableNameSlice(key))
        self.appendField("key", text: names.byteSlice(key))
    }

    private mutating func appendDecimal(_ number: UInt64) {
        let start = self.bytes.count
        var rest = number
        repeat {
            self.bytes.append(UInt8(ascii: "0") + UInt8(rest % 10))
            rest /= 10
        } while rest > 0
        self.bytes[start...].reverse()
    }

    mutating func appendString(_ text: ArraySlice<UInt8>) {
        self.bytes.append(UInt8(ascii: "\""))
        text.withUnsafeBytes { text in
            var index = 0
            while index < text.count, Self.needsNoEscape(text[index]) { index += 1 }
            self.bytes.append(contentsOf: text[..<index])
            while index < text.count {
                let byte = text[index]
                switch byte {
                case UInt8(ascii: "\""), UInt8(ascii: "\\"):
                    self.bytes.append(UInt8(ascii: "\\"))
                    self.bytes.append(byte)
                    index += 1
                case 0x20..<0x80:
                    self.bytes.append(byte)
                    index += 1
                case ..<0x20:
                    self.appendEscape(high: 0, low: byte)
                    index += 1
                default:
                    let length = UTF8Sequence.length(in: text, at: index)
                    if length > 0 {
                        self.bytes.append(contentsOf: text[index..<index + length])
                        index += length
                    } else {
                        self.appendEscape(high: 0xDC, low: byte)
                        index += 1
                    }
                }
            }
        }
        self.bytes.append(UInt8(ascii: "\""))
    }

    /// Neither a quotation mark nor a backslash, control byte or part of a longer sequence.
    static func needsNoEscape(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte < 0x80 && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }

    private mutating func appendEscape(high: UInt8, low: UInt8) {
        self.appendRaw("\\u")
        for nibble in [high >> 4, high & 15, low >> 4, low & 15] {
            self.bytes.append(
                nibble < 10 ? UInt8(ascii: "0") + nibble : UInt8(ascii: "a") + nibble - 10
            )
        }
    }
}

/// Well-formed UTF-8 (Unicode 15, table 3-7).
enum UTF8Sequence {
    /// The length of the sequence of two to four bytes that starts here; zero if it is none.
    static func length(in bytes: UnsafeRawBufferPointer, at index: Int) -> Int {
        let first = bytes[index]
        let length: Int
        var second: ClosedRange<UInt8> = 0x80...0xBF
        switch first {
        case 0xC2...0xDF: length = 2
        case 0xE0...0xEF:
            length = 3
            if first == 0xE0 { second = 0xA0...0xBF }
            if first == 0xED { second = 0x80...0x9F }
        case 0xF0...0xF4:
            length = 4
            if first == 0xF0 { second = 0x90...0xBF }
            if first == 0xF4 { second = 0x80...0x8F }
        default: return 0
        }
        guard index + length <= bytes.count, second.contains(bytes[index + 1]) else { return 0 }
        for offset in 2..<max(2, length) where bytes[index + offset] & 0xC0 != 0x80 { return 0 }
        return length
    }
}
