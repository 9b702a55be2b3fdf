import OperatingSystem

/// A line and a column of a text, both counted from 1; the column counts Unicode scalars.
public struct TextPosition: Equatable, Sendable {
    public var line: Int
    public var column: Int?

    public init(line: Int, column: Int? = nil) {
        self.line = line
        self.column = column
    }

    /// Locates a byte of UTF-8 text whose first line has the number `firstLine`.
    public init(offset: Int, in text: [UInt8], firstLine: Int = 1) {
        var counter = LineCounter(firstLine: firstLine)
        for byte in text.prefix(offset) { counter.advance(over: byte) }
        self = counter.position
    }
}

/// A file that cannot be read, with the place, the cause and the fix.
public struct InputError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The file's name as the user gave it.
    public var name: String
    public var position: TextPosition?
    public var message: String
    public var hint: String

    public init(_ name: String, at position: TextPosition? = nil, _ message: String, hint: String) {
        self.name = name
        self.position = position
        self.message = message
        self.hint = hint
    }

    /// Describes the system call that has just failed.
    public init(cannotRead name: String) {
        self.init(name, "cannot be read: " + String(cString: strerror(errno)), hint: "")
    }

    /// The error as compilers print it: `file:line:column: message`.
    public var description: String {
        let numbers = [self.position?.line, self.position?.column].compactMap {
            $0.map(String.init)
        }
        let name = TextEscaper.escapeForTerminal(self.name, max: .max)
        return ([name] + numbers).joined(separator: ":") + ": " + self.message
    }
}
