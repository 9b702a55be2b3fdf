import CYAML

/// Reads one YAML document into a tree, through libyaml's event interface.
///
/// It supports a subset of YAML 1.1: one document of mappings with plain keys, lists and text.
/// ``YAMLParserOptions`` sets the limits and decides whether tags and aliases are allowed. The
/// limits apply after aliases are expanded. Duplicate keys are kept for the reader to report.
public struct YAMLParser: ~Copyable {
    /// libyaml keeps pointers into its own parser, which therefore must not move.
    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private let rules: YAMLParserOptions
    private let bytes: UnsafeBufferPointer<UInt8>
    private var depth = 0
    private var nodes = 0
    /// The bytes of all keys and scalars so far.
    private var textBytes = 0
    /// The greatest depth reached inside the current value.
    private var deepest = 0
    private var anchors: [String: Anchor] = [:]
    /// The line of the latest scalar, counted from 1.
    private var scalarLine = 0

    /// An anchored value, and what each of its aliases adds to the counters.
    private struct Anchor {
        var node: YAMLNode
        var nodes: Int
        var textBytes: Int
        var height: Int
    }

    /// The document in `bytes`, or nil when they hold none (only blanks and comments).
    public static func parseDocument(
        in bytes: [UInt8],
        rules: YAMLParserOptions = .topology
    ) throws(YAMLError) -> YAMLNode? {
        guard bytes.count <= rules.bytesMax else {
            let size = "the file is larger than \(rules.bytesMax / 1024) KiB"
            throw YAMLError(message: "\(size), the \(rules.subject) limit")
        }
        guard !bytes.isEmpty else { return nil }
        let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
        guard yaml_parser_initialize(parser) == 1 else {
            parser.deallocate()
            throw YAMLError(message: "out of memory")
        }
        return try bytes.withUnsafeBufferPointer { (buffer) throws(YAMLError) -> YAMLNode? in
            var reader = YAMLParser(parser: parser, bytes: buffer, rules: rules)
            return try reader.parseStream()
        }
    }

    /// Takes ownership of `parser`, and cannot throw because Swift 6.2 would miscompile that.
    private init(
        parser: UnsafeMutablePointer<yaml_parser_t>,
        bytes: UnsafeBufferPointer<UInt8>,
        rules: YAMLParserOptions
    ) {
        yaml_parser_set_input_string(parser, bytes.baseAddress, bytes.count)
        self.parser = parser
        self.bytes = bytes
        self.rules = rules
    }

    deinit {
        yaml_parser_delete(self.parser)
        self.parser.deallocate()
    }

    // MARK: Structure

    private mutating func parseStream() throws(YAMLError) -> YAMLNode? {
        _ = try self.nextEvent()  // The start of the stream.
        guard case .documentStart = try self.nextEvent().kind else { return nil }
        let root = try self.parseNode(try self.nextEvent())
        _ = try self.nextEvent()  // The end of the document.
        let after = try self.nextEvent()
        guard case .streamEnd = after.kind else {
            throw YAMLError(
                line: after.line,
                column: after.column,
                message: "found a second YAML document; the \(self.rules.subject) must be a single "
                    + "document"
            )
        }
        return root
    }

    private mutating func parseNode(_ event: Event) throws(YAMLError) -> YAMLNode {
        guard let name = event.anchor else { return try self.parseValue(event) }
        let (nodes, textBytes, deepest) = (self.nodes, self.textBytes, self.deepest)
        self.deepest = self.depth
        self.anchors[name] = nil
        let node = try self.parseValue(event)
        self.anchors[name] = Anchor(
            node: node,
            nodes: self.nodes - nodes,
            textBytes: self.textBytes - textBytes,
            height: self.deepest - self.depth
        )
        self.deepest = max(self.deepest, deepest)
        return node
    }

    private mutating func expandAlias(_ name: String, at event: Event) throws(YAMLError) -> YAMLNode
    {
        // libyaml allows only letters, digits, hyphens and underscores in the name.
        guard let anchor = self.anchors[name] else {
            throw event.makeError("the alias *\(name.prefix(60)) follows no complete anchor")
        }
        self.nodes += anchor.nodes
        self.textBytes += anchor.textBytes
        self.deepest = max(self.deepest, self.depth + anchor.height)
        let rules = self.rules
        guard self.nodes <= rules.nodesMax, self.textBytes <= rules.bytesMax,
            self.deepest <= rules.depthMax
        else {
            throw event.makeError(
                "aliases expand beyond the \(rules.subject) limit of \(rules.nodesMax) values, "
                    + "\(rules.bytesMax / 1024) KiB or \(rules.depthMax) levels"
            )
        }
        return anchor.node
    }

    private mutating func parseValue(_ event: Event) throws(YAMLError) -> YAMLNode {
        self.nodes += 1
        guard self.nodes <= self.rules.nodesMax else {
            let allowed = self.rules.nodesMax
            throw event.makeError("more than \(allowed) values, the \(self.rules.subject) limit")
        }
        let content: YAMLNode.Content
        var isNull = false
        switch event.kind {
        case .alias(let name): return try self.expandAlias(name, at: event)
        case .scalar(let text):
            content = .scalar(text)
            isNull = event.isPlain && ["", "~", "null", "Null", "NULL"].contains(text)
            self.textBytes += text.utf8.count
        case .sequenceStart: content = .sequence(try self.parseSequence(event))
        case .mappingStart: content = .mapping(try self.parseMapping(event))
        case .documentStart, .documentEnd, .streamStart, .streamEnd, .sequenceEnd, .mappingEnd:
            throw event.makeError("a value is missing")
        }
        let (line, column) = (event.line, event.column)
        var node = YAMLNode(line: line, column: column, content: content, isNull: isNull)
        node.isQuoted = node.text != nil && !event.isPlain
        guard
            let function = event.tag.flatMap({ YAMLParserOptions.intrinsicFunctionName(forTag: $0) }
            )
        else {
            return node
        }
        let call = YAMLEntry(key: function, line: line, column: column, value: node)
        return YAMLNode(line: line, column: column, content: .mapping([call]))
    }

    private mutating func parseSequence(_ start: Event) throws(YAMLError) -> [YAMLNode] {
        try self.enterCollection(at: start)
        var items: [YAMLNode] = []
        while true {
            let event = try self.nextEvent()
            if case .sequenceEnd = event.kind { break }
            items.append(try self.parseNode(event))
        }
        self.depth -= 1
        return items
    }

    private mutating func parseMapping(_ start: Event) throws(YAMLError) -> [YAMLEntry] {
        try self.enterCollection(at: start)
        var (entries, merged) = ([YAMLEntry](), [YAMLEntry]())
        while true {
            let event = try self.nextEvent()
            if case .mappingEnd = event.kind { break }
            let key = try self.parseKey(event)
            var value = try self.parseNode(try self.nextEvent())
            if key == "<<", event.isPlain, self.rules.hasAliases {
                merged += try Self.mergeKeyEntries(value, at: event)
                continue
            }
            // libyaml puts a block collection where its first child is; people look at its key.
            if case .scalar = value.content {
            } else {
                (value.line, value.column) = (event.line, event.column)
            }
            entries.append(
                YAMLEntry(key: key, line: event.line, column: event.column, value: value)
            )
        }
        self.depth -= 1
        guard !merged.isEmpty else { return entries }
        // The mapping's own keys override merged ones, and earlier merges override later ones.
        var keys = Set(entries.map(\.key))
        return entries + merged.filter { keys.insert($0.key).inserted }
    }

    private mutating func parseKey(_ event: Event) throws(YAMLError) -> String {
        try event.checkSpaces()
        if case .scalar(let key) = event.kind, event.anchor == nil {
            self.textBytes += key.utf8.count
            return key
        }
        guard let key = try self.parseNode(event).text else {
            throw event.makeError("a key must be a string, not a list or mapping")
        }
        return key
    }

    /// Returns the entries that a merge key adds (yaml.org/type/merge.html).
    private static func mergeKeyEntries(_ value: YAMLNode, at key: Event) throws(YAMLError)
        -> [YAMLEntry]
    {
        var entries: [YAMLEntry] = []
        for source in value.elements.isEmpty ? [value] : value.elements {
            guard case .mapping(let more) = source.content else {
                throw key.makeError("the merge key << takes a mapping or a list of mappings")
            }
            entries += more
        }
        return entries
    }

    private mutating func enterCollection(at event: Event) throws(YAMLError) {
        self.depth += 1
        self.deepest = max(self.deepest, self.depth)
        guard self.depth <= self.rules.depthMax else {
            let depth = "values nest deeper than \(self.rules.depthMax) levels"
            throw event.makeError("\(depth), the \(self.rules.subject) limit")
        }
    }

    // MARK: Events

    /// A copy of the relevant parts of a libyaml event, so that the event can be freed at once.
    private struct Event {
        enum Kind {
            case streamStart, streamEnd, documentStart, documentEnd
            case scalar(String)
            case alias(String)
            case sequenceStart, sequenceEnd, mappingStart, mappingEnd
        }

        var kind: Kind
        var line: Int
        var column: Int
        var tag: String?
        var anchor: String?
        /// Whether the event is a scalar without quotes or a tag.
        var isPlain = false

        func makeError(_ message: String) -> YAMLError {
            YAMLError(line: self.line, column: self.column, message: message)
        }

        /// Rejects a no-break space that has turned indentation or a key into a scalar's text.
        func checkSpaces() throws(YAMLError) {
            guard self.isPlain, case .scalar(let text) = self.kind,
                text.utf8.contains(where: { $0 >= 0x80 }),
                let error = YAMLError.findMisplacedSpace(
                    in: text,
                    line: self.line,
                    column: self.column
                )
            else { return }
            throw error
        }

        mutating func setProperties(
            anchor: UnsafeMutablePointer<UInt8>?,
            tag: UnsafeMutablePointer<UInt8>?,
            _ rules: YAMLParserOptions
        ) throws(YAMLError) {
            self.anchor = anchor.map { String(cString: $0) }
            if anchor != nil, !rules.hasAliases {
                throw self.makeError(
                    "an anchor (&name); anchors and aliases are not supported, write the value "
                        + "out"
                )
            }
            guard let tag else { return }
            guard rules.hasFunctions else {
                throw self.makeError("a tag (!name); tags are not supported, write the plain value")
            }
            self.tag = String(cString: tag)
        }
    }

    private mutating func nextEvent() throws(YAMLError) -> Event {
        var raw = yaml_event_t()
        guard yaml_parser_parse(self.parser, &raw) == 1 else { throw self.syntaxError() }
        defer { yaml_event_delete(&raw) }
        var event = Event(
            kind: .streamStart,
            line: Int(raw.start_mark.line) + 1,
            column: Int(raw.start_mark.column) + 1
        )
        switch raw.type {
        case YAML_STREAM_START_EVENT: event.kind = .streamStart
        case YAML_STREAM_END_EVENT: event.kind = .streamEnd
        case YAML_DOCUMENT_START_EVENT: event.kind = .documentStart
        case YAML_DOCUMENT_END_EVENT: event.kind = .documentEnd
        case YAML_SEQUENCE_END_EVENT: event.kind = .sequenceEnd
        case YAML_MAPPING_END_EVENT: event.kind = .mappingEnd
        case YAML_SCALAR_EVENT:
            let scalar = raw.data.scalar
            try event.setProperties(anchor: scalar.anchor, tag: scalar.tag, self.rules)
            let text = UnsafeBufferPointer(start: scalar.value, count: scalar.length)
            event.kind = .scalar(String(decoding: text, as: UTF8.self))
            event.isPlain = scalar.style == YAML_PLAIN_SCALAR_STYLE && scalar.tag == nil
            // A value may contain such a space after a colon, as in prose.
            if event.line > self.scalarLine, !text.contains(UInt8(ascii: ":")) {
                try event.checkSpaces()
            }
            self.scalarLine = event.line
        case YAML_SEQUENCE_START_EVENT:
            let start = raw.data.sequence_start
            try event.setProperties(anchor: start.anchor, tag: start.tag, self.rules)
            event.kind = .sequenceStart
        case YAML_MAPPING_START_EVENT:
            let start = raw.data.mapping_start
            try event.setProperties(anchor: start.anchor, tag: start.tag, self.rules)
            event.kind = .mappingStart
        case YAML_ALIAS_EVENT where self.rules.hasAliases:
            event.kind = .alias(raw.data.alias.anchor.map { String(cString: $0) } ?? "")
        case YAML_ALIAS_EVENT:
            throw event.makeError(
                "an alias (*name); anchors and aliases are not supported, write the value out"
            )
        // libyaml has no other events; a newer one might.
        default: throw event.makeError("unsupported YAML construct")
        }
        return event
    }

    /// Returns libyaml's current error.
    private func syntaxError() -> YAMLError {
        let problem = self.parser.pointee.problem.map { String(cString: $0) } ?? "syntax error"
        if self.parser.pointee.error == YAML_READER_ERROR {
            // Reader errors have only a byte offset, so compute the line and column.
            let offset = min(Int(self.parser.pointee.problem_offset), self.bytes.count)
            let before = self.bytes[..<offset]
            let line = before.count { $0 == UInt8(ascii: "\n") } + 1
            let start = before.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
            return YAMLError(
                line: line,
                column: before[start...].count { !UTF8.isContinuation($0) } + 1,
                message: "invalid character in YAML: \(problem)"
            )
        }
        let mark = self.parser.pointee.problem_mark
        // libyaml notices a broken key only at the next token; the context is where the key began.
        let isScanning = self.parser.pointee.error == YAML_SCANNER_ERROR
        let hasContext = isScanning && self.parser.pointee.context != nil
        let start = hasContext ? Int(self.parser.pointee.context_mark.line) : self.scalarLine - 1
        var rest = self.bytes[...]
        for index in 0...Int(mark.line) {
            let line = rest.prefix { $0 != UInt8(ascii: "\n") }
            rest = rest.dropFirst(line.count + 1)
            guard index == start || index == Int(mark.line) else { continue }
            let text = String(decoding: line, as: UTF8.self)
            // A tab is legal inside brackets, so it is the cause only where libyaml stopped.
            if let error = YAMLError.findMisplacedSpace(in: text, line: index + 1),
                !line.contains(0x09) || isScanning && error.column == Int(mark.column) + 1
            {
                return error
            }
        }
        return YAMLError(
            line: Int(mark.line) + 1,
            column: Int(mark.column) + 1,
            message: "invalid YAML: \(problem)"
        )
    }
}
