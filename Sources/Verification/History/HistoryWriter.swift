/// Events as JSON lines, into a buffer that the host empties when it likes.
///
///     var writer = HistoryWriter(header: header)       // its first line is the header
///     writer.append(event, names)
///     file.write(writer.take())
///
/// Names hold any bytes: those that are no UTF-8 are written as `\udc80`…`\udcff`, one per byte
/// (Python's `surrogateescape`, PEP 383), so that the file is JSON and nothing is lost.
public struct HistoryWriter: Sendable {
    private var bytes: [UInt8] = []
    private let clock: StaticString
    private let regions: [[UInt8]]

    public init(header: HistoryHeader) {
        self.regions = header.regions.map { Array($0.utf8) }
        switch header.host {
        case .simulation: self.clock = "virtual"
        case .gateway: self.clock = "monotonic"
        }
        self.raw("{\"type\":\"history\",\"format\":")
        self.decimal(HistoryHeader.format)
        let texts: [(StaticString, String?)] = [
            ("host", header.host.rawValue), ("seed", header.seed),
            ("recording", header.recording), ("topology", header.topology),
        ]
        for case (let name, let text?) in texts { self.field(name, text: ArraySlice(text.utf8)) }
        self.raw(",\"regions\":[")
        for (rank, region) in header.regions.enumerated() {
            if rank > 0 { self.bytes.append(UInt8(ascii: ",")) }
            self.string(Array(region.utf8)[...])
        }
        self.raw("]}\n")
    }

    public var pendingBytes: Int { self.bytes.count }

    /// What was written since the last call.
    public mutating func take() -> [UInt8] {
        let taken = self.bytes
        self.bytes = []
        return taken
    }

    public mutating func append(_ event: HistoryEvent, _ names: HistoryNames) {
        switch event {
        case .invoke(let invocation): self.append(invocation, names)
        case .ok(let completion): self.append(completion, names)
        case .fail(let refusal):
            self.raw("{\"type\":\"fail\"")
            self.field("id", refusal.id)
            self.field("error", text: names.slice(refusal.error))
            self.field("previous", refusal.previous, names)
            self.field(self.clock, refusal.time)
        case .info(let doubt):
            self.raw("{\"type\":\"info\"")
            self.field("id", doubt.id)
            self.field("error", text: names.slice(doubt.error))
            self.field(self.clock, doubt.time)
        case .unheard(let departure), .left(let departure):
            let isLeft = if case .left = event { true } else { false }
            self.raw(isLeft ? "{\"type\":\"left\"" : "{\"type\":\"unheard\"")
            self.field("id", departure.id)
            self.field(self.clock, departure.time)
        case .ask(let request): self.append(request, names)
        case .row(let row):
            self.raw("{\"type\":\"row\"")
            self.field("id", row.id)
            self.field(key: row.key, names)
            self.field("write", row.write, names)
            if let place = row.place { self.field("place", text: names.slice(place)) }
        case .page(let end):
            self.raw("{\"type\":\"page\"")
            self.field("id", end.id)
            if let last = end.last { self.field("last", text: names.slice(last)) }
            self.field(self.clock, end.time)
        case .settled(let time):
            self.raw("{\"type\":\"settled\"")
            self.field(self.clock, time)
        case .table(let birth):
            self.raw("{\"type\":\"table\"")
            self.field("region", text: self.region(birth.region))
            self.field("table", text: names.slice(birth.table))
            if let origin = birth.origin { self.field("from", text: self.region(origin)) }
            if birth.isLoaded { self.raw(",\"loaded\":true") }
            if birth.isStrong { self.raw(",\"strong\":true") }
            self.field(self.clock, birth.time)
        case .disassociate(let request):
            self.raw("{\"type\":\"disassociate\"")
            self.field("region", text: self.region(request.region))
            self.field("table", text: names.slice(request.table))
            self.field(self.clock, request.time)
        case .apply(let application): self.append(application, names)
        case .delivery(let delivery):
            self.raw("{\"type\":\"delivery\"")
            self.field("node", text: names.slice(delivery.node))
            self.field("region", text: self.region(delivery.region))
            self.field(key: delivery.key, names)
            self.field("stamp", delivery.stamp)
            self.field(self.clock, delivery.time)
        case .final(let state): self.append(state, names)
        case .fault(let remark): self.append("fault", remark, names)
        case .heal(let remark): self.append("heal", remark, names)
        case .note(let remark): self.append("note", remark, names)
        }
        self.raw("}\n")
    }

    private mutating func append(_ invocation: Invocation, _ names: HistoryNames) {
        self.raw("{\"type\":\"invoke\"")
        self.field("id", invocation.id)
        self.field("client", UInt64(invocation.client))
        self.field("region", text: self.region(invocation.region))
        self.field("operation", word: invocation.operation.rawValue)
        self.field(key: invocation.key, names)
        if let write = invocation.write { self.field("write", text: names.slice(write)) }
        switch invocation.condition {
        case .none: break
        case .previous(let write):
            self.raw(",\"condition\":{\"previous\":")
            self.string(names.slice(write))
            self.raw("}")
        case .exists(let exists):
            self.raw(",\"condition\":{\"exists\":")
            self.raw(exists ? "true}" : "false}")
        }
        if invocation.isConsistent { self.raw(",\"consistent\":true") }
        if let transaction = invocation.transaction { self.field("transaction", transaction) }
        if let request = invocation.request { self.append(request, names) }
        self.field(self.clock, invocation.time)
    }

    private mutating func append(_ request: WriteRequest, _ names: HistoryNames) {
        self.field("api", text: names.slice(request.api))
        if let text = request.update { self.field("updateExpression", text: names.slice(text)) }
        if let text = request.condition {
            self.field("conditionExpression", text: names.slice(text))
        }
        if let effect = request.effect { self.field("effect", word: effect.rawValue) }
        if let digest = request.digest { self.field("digest", digest) }
        if let text = request.value { self.field("value", text: names.slice(text)) }
    }

    private mutating func append(_ request: PageRequest, _ names: HistoryNames) {
        self.raw("{\"type\":\"ask\"")
        self.field("id", request.id)
        self.field("client", UInt64(request.client))
        self.field("region", text: self.region(request.region))
        self.field("table", text: names.slice(request.table))
        if let index = request.index { self.field("index", text: names.slice(index)) }
        self.field("order", text: names.slice(request.order))
        if let prefix = request.prefix { self.field("prefix", text: names.slice(prefix)) }
        if let range = request.range {
            self.field("where", word: range.relation.rawValue)
            self.field("from", text: names.slice(range.from))
            if let to = range.to { self.field("to", text: names.slice(to)) }
        }
        if let segment = request.segment {
            self.field("segment", segment.number)
            self.field("segments", segment.count)
        }
        if let filter = request.filter { self.field("filter", text: names.slice(filter)) }
        if request.isPartial { self.raw(",\"partial\":true") }
        if request.isBackward { self.raw(",\"backward\":true") }
        if request.isConsistent { self.raw(",\"consistent\":true") }
        if let limit = request.limit { self.field("limit", limit) }
        if let after = request.after { self.field("after", text: names.slice(after)) }
        self.field(self.clock, request.time)
    }

    private mutating func append(_ completion: Completion, _ names: HistoryNames) {
        self.raw("{\"type\":\"ok\"")
        self.field("id", completion.id)
        self.field("write", completion.write, names)
        self.field("previous", completion.previous, names)
        if let stamp = completion.stamp { self.field("stamp", stamp) }
        self.field(self.clock, completion.time)
    }

    private mutating func append(_ application: Application, _ names: HistoryNames) {
        self.raw("{\"type\":\"apply\"")
        self.field("node", text: names.slice(application.node))
        self.field("region", text: self.region(application.region))
        self.field("partition", application.partition)
        self.field("sequence", application.sequence)
        self.field(key: application.key, names)
        self.field("write", application.write, names)
        if application.isDelete { self.raw(",\"delete\":true") }
        self.field("stamp", application.stamp)
        self.field("decision", word: application.decision.rawValue)
        if let against = application.against { self.field("against", against) }
        if let time = application.time { self.field(self.clock, time) }
    }

    private mutating func append(_ state: FinalState, _ names: HistoryNames) {
        self.raw("{\"type\":\"final\"")
        self.field("node", text: names.slice(state.node))
        self.field("region", text: self.region(state.region))
        self.field(key: state.key, names)
        self.field("write", state.write, names)
        if let stamp = state.stamp { self.field("stamp", stamp) }
        self.raw(state.isDelete ? ",\"delete\":true" : ",\"delete\":false")
    }

    private mutating func append(_ type: StaticString, _ remark: Remark, _ names: HistoryNames) {
        self.raw("{\"type\":\"")
        self.raw(type)
        self.raw("\"")
        self.field("text", text: names.slice(remark.text))
        if let time = remark.time { self.field(self.clock, time) }
    }

    private func region(_ rank: RegionRank) -> ArraySlice<UInt8> {
        precondition(Int(rank) < self.regions.count, "a region that the header does not name")
        return self.regions[Int(rank)][...]
    }

    // MARK: JSON

    private mutating func raw(_ text: StaticString) {
        self.bytes.append(
            contentsOf: UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
        )
    }

    private mutating func name(_ name: StaticString) {
        self.raw(",\"")
        self.raw(name)
        self.raw("\":")
    }

    private mutating func field(_ name: StaticString, _ number: UInt64) {
        self.name(name)
        self.decimal(number)
    }

    private mutating func field(_ name: StaticString, text: ArraySlice<UInt8>) {
        self.name(name)
        self.string(text)
    }

    /// A word that needs no escapes.
    private mutating func field(_ name: StaticString, word: String) {
        self.name(name)
        self.raw("\"")
        self.bytes.append(contentsOf: word.utf8)
        self.raw("\"")
    }

    private mutating func field(_ name: StaticString, _ observed: Observed, _ names: HistoryNames) {
        switch observed {
        case .unknown: break
        case .nothing:
            self.name(name)
            self.raw("null")
        case .write(let write): self.field(name, text: names.slice(write))
        }
    }

    private mutating func field(_ name: StaticString, _ stamp: HistoryStamp) {
        self.name(name)
        self.raw("[")
        self.decimal(stamp.time)
        self.raw(",")
        self.decimal(UInt64(stamp.region))
        self.raw("]")
    }

    private mutating func field(key: KeyName, _ names: HistoryNames) {
        self.field("table", text: names.tableSlice(key))
        self.field("key", text: names.slice(key))
    }

    private mutating func decimal(_ number: UInt64) {
        let start = self.bytes.count
        var rest = number
        repeat {
            self.bytes.append(UInt8(ascii: "0") + UInt8(rest % 10))
            rest /= 10
        } while rest > 0
        self.bytes[start...].reverse()
    }

    private mutating func string(_ text: ArraySlice<UInt8>) {
        self.bytes.append(UInt8(ascii: "\""))
        text.withUnsafeBytes { text in
            var index = 0
            while index < text.count, Self.isPlain(text[index]) { index += 1 }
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
                    self.escape(0, byte)
                    index += 1
                default:
                    let length = UTF8Sequence.length(in: text, at: index)
                    if length > 0 {
                        self.bytes.append(contentsOf: text[index..<index + length])
                        index += length
                    } else {
                        self.escape(0xDC, byte)
                        index += 1
                    }
                }
            }
        }
        self.bytes.append(UInt8(ascii: "\""))
    }

    /// Neither a quotation mark nor a backslash, control byte or part of a longer sequence.
    static func isPlain(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte < 0x80 && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }

    private mutating func escape(_ high: UInt8, _ low: UInt8) {
        self.raw("\\u")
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
