import JSON
import UserText
import YAML

/// Parses a JSON or YAML file into one kind of tree, with lines and columns.
enum TemplateDocument {
    /// CloudFormation allows 1 MB, but the JSON of a Terraform plan is often larger.
    static let limit = FileSizeLimit("a template", mebibytes: 16)
    static let valuesMax = 1_000_000

    /// Returns the file's value; several JSON values in a row become a list.
    static func parse(_ file: TextFile) throws(InputError) -> YAMLNode {
        var jsonError: InputError?
        if file.bytes.first(where: { $0 > 0x20 }).map("{[".utf8.contains) == true {
            let result = file.bytes.withUnsafeBufferPointer { buffer in
                var builder = JSONTreeBuilder(buffer)
                return Result { () throws(JSONError) in try builder.parseDocument() }
            }
            switch result {
            case .success(let root?): return root
            case .success(nil):
                let message = "more than \(self.valuesMax) values, the template limit"
                throw InputError(file.name, message, hint: "")
            case .failure(let error): jsonError = InputError(file.name, error, in: file.bytes)
            }
        }
        // YAML's flow style looks like JSON, and tolerates trailing commas.
        var rules = YAMLParserOptions.template
        (rules.bytesMax, rules.nodesMax) = (self.limit.bytes, self.valuesMax)
        do {
            return try YAMLParser.parseDocument(in: file.bytes, rules: rules)
                ?? YAMLNode(line: 1, content: .mapping([]))
        } catch {
            let start = file.bytes.drop { $0 <= 0x20 }
            if start.starts(with: "```".utf8) {
                let message = "the file begins with a Markdown fence; remove the lines with ```"
                throw file.makeError(at: start.startIndex, message)
            }
            let body = start.drop { $0 <= 0x20 || "{[".utf8.contains($0) }
            if body.starts(with: "//".utf8) || body.starts(with: "/*".utf8) {
                throw file.makeError(at: body.startIndex, "JSON has no comments; remove them")
            }
            if let jsonError, body.isEmpty || body.first == UInt8(ascii: "\"") { throw jsonError }
            let position = error.line.map { TextPosition(line: $0, column: error.column) }
            throw InputError(file.name, at: position, error.message, hint: "")
        }
    }
}

/// Builds a tree from strict JSON, which libyaml does not fully accept.
private struct JSONTreeBuilder {
    private let bytes: UnsafeBufferPointer<UInt8>
    private var reader: JSONReader
    private var values = 0
    /// The offset up to which `counter` has advanced.
    private var counted = 0
    private var counter = LineCounter()

    init(_ bytes: UnsafeBufferPointer<UInt8>) {
        self.bytes = bytes
        self.reader = JSONReader(bytes)
    }

    private var isFull: Bool { self.values > TemplateDocument.valuesMax }

    /// Returns nil if the file has too many values.
    mutating func parseDocument() throws(JSONError) -> YAMLNode? {
        var roots: [YAMLNode] = []
        repeat {
            roots.append(try self.parseNode())
            if self.isFull { return nil }
        } while self.bytes[self.reader.offset...].contains { $0 > 0x20 }
        return roots.count == 1 ? roots[0] : roots[0].makeSequence(roots)
    }

    /// Advances `counter` to the next token.
    private mutating func advanceSourcePosition() {
        while self.counted < self.bytes.count {
            let byte = self.bytes[self.counted]
            if self.counted >= self.reader.offset, byte > 0x20, byte != UInt8(ascii: ",") { break }
            self.counted += 1
            self.counter.advance(over: byte)
        }
    }

    private mutating func parseNode() throws(JSONError) -> YAMLNode {
        self.values += 1
        self.advanceSourcePosition()
        let (line, column) = (self.counter.line, self.counter.column)
        var node = YAMLNode(line: line, column: column, content: .scalar("null"))
        switch try self.reader.peekKind() {
        case .array:
            var elements: [YAMLNode] = []
            try self.reader.beginArray()
            while !self.isFull, try self.reader.nextElement() {
                elements.append(try self.parseNode())
            }
            node.content = .sequence(elements)
        case .object: node.content = .mapping(try self.parseEntries())
        default:
            let value = try JSONValue(reading: &self.reader)
            (node.isNull, node.isQuoted) = (value == .null, value.string != nil)
            node.content = .scalar(
                value.string ?? value.numberText ?? value.bool.map { String($0) } ?? "null"
            )
        }
        return node
    }

    private mutating func parseEntries() throws(JSONError) -> [YAMLEntry] {
        var entries: [YAMLEntry] = []
        try self.reader.beginObject()
        while !self.isFull {
            self.advanceSourcePosition()
            let (line, column) = (self.counter.line, self.counter.column)
            guard let name = try self.reader.nextName() else { break }
            let key = self.reader.decodeString(name)
            entries.append(
                YAMLEntry(key: key, line: line, column: column, value: try self.parseNode())
            )
        }
        return entries
    }
}

extension YAMLNode {
    var position: TextPosition { TextPosition(line: self.line, column: self.column) }

    /// Returns a scalar at this node's position.
    func makeScalar(_ text: String) -> YAMLNode {
        YAMLNode(line: self.line, column: self.column, content: .scalar(text))
    }

    /// Returns a list at this node's position.
    func makeSequence(_ elements: [YAMLNode]) -> YAMLNode {
        YAMLNode(line: self.line, column: self.column, content: .sequence(elements))
    }

    /// Returns a mapping at this node's position, without the members that are nil.
    func makeMapping(members: KeyValuePairs<String, YAMLNode?>) -> YAMLNode {
        self.makeMapping(
            entries: members.compactMap { key, value in
                value.map { YAMLEntry(key: key, line: $0.line, column: $0.column, value: $0) }
            }
        )
    }

    func makeMapping(entries: [YAMLEntry]) -> YAMLNode {
        YAMLNode(line: self.line, column: self.column, content: .mapping(entries))
    }

    /// A mapping of tags as a list of keys and values.
    var tagList: YAMLNode {
        self.makeSequence(
            self.entries.map { self.makeMapping(members: ["Key": $0.keyNode, "Value": $0.value]) }
        )
    }

    /// Returns a member, unless it is null or an empty string.
    func nonEmptyMember(_ key: String) -> YAMLNode? {
        self[key].flatMap { $0.isNull || $0.text == "" ? nil : $0 }
    }
}

extension YAMLEntry {
    /// The key as a node, for the position of an error.
    var keyNode: YAMLNode {
        YAMLNode(line: self.line, column: self.column, content: .scalar(self.key))
    }
}
