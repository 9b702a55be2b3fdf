/// A value in a YAML file, with the line it stands on.
public struct YAMLNode: Equatable, Sendable {
    public enum Content: Equatable, Sendable {
        /// A scalar as text, which the caller interprets; YAML's own rules would read the code `NO`
        /// as false.
        case scalar(String)
        case sequence([YAMLNode])
        case mapping([YAMLEntry])
    }

    /// The line, from 1.
    public var line: Int
    /// The column, from 1, which comparisons ignore; nil for a value that is not in a file.
    public var column: Int?
    public var content: Content
    /// Whether the scalar is an unquoted `null`, `~` or nothing; its text stays as written.
    public var isNull: Bool
    /// Whether the scalar is in quotes or a block, so that it is a string whatever it contains.
    public var isQuoted = false

    public init(line: Int, column: Int? = nil, content: Content, isNull: Bool = false) {
        self.line = line
        self.column = column
        self.content = content
        self.isNull = isNull
    }

    public static func == (lhs: YAMLNode, rhs: YAMLNode) -> Bool {
        lhs.line == rhs.line && lhs.content == rhs.content
    }

    /// The value of a mapping's key.
    public subscript(key: String) -> YAMLNode? { self.entries.first { $0.key == key }?.value }

    /// A mapping's entries; empty for any other node.
    public var entries: [YAMLEntry] {
        if case .mapping(let entries) = self.content { entries } else { [] }
    }

    /// A list's elements; empty for any other node.
    public var elements: [YAMLNode] {
        if case .sequence(let elements) = self.content { elements } else { [] }
    }

    public var text: String? { if case .scalar(let text) = self.content { text } else { nil } }
}

/// One key of a mapping and its value.
public struct YAMLEntry: Equatable, Sendable {
    public var key: String
    /// The key's line, from 1.
    public var line: Int
    /// The key's column, from 1, which comparisons ignore.
    public var column: Int?
    public var value: YAMLNode

    public init(key: String, line: Int, column: Int? = nil, value: YAMLNode) {
        self.key = key
        self.line = line
        self.column = column
        self.value = value
    }

    public static func == (lhs: YAMLEntry, rhs: YAMLEntry) -> Bool {
        lhs.key == rhs.key && lhs.line == rhs.line && lhs.value == rhs.value
    }
}

/// An error in a YAML document, with its line and column counted from 1.
public struct YAMLError: Error, Equatable, Sendable {
    public var line: Int?
    public var column: Int?
    public var message: String
}
