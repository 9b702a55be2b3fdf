public import UserText

/// One thing wrong with a topology file: where, what was found, and what is allowed.
public struct TopologyDiagnostic: Equatable, Sendable {
    public var path: String
    /// The line, from 1; nil for an error about the whole file.
    public var line: Int?
    /// From 1; known for errors of syntax and encoding only.
    public var column: Int?
    public var message: String

    public init(path: String, line: Int? = nil, column: Int? = nil, message: String) {
        self.path = path
        self.line = line
        self.column = column
        self.message = message
    }

    /// `path:line: message`, the form that editors jump to.
    public var description: String {
        var location = TextEscaper.escapeForTerminal(self.path, max: .max)
        if let line = self.line { location += ":\(line)" }
        if let column = self.column { location += ":\(column)" }
        return "\(location): \(self.message)"
    }
}

/// All errors in a topology, in file order; never empty.
public struct TopologyError: Error, Equatable, Sendable {
    public var diagnostics: [TopologyDiagnostic]

    public init(diagnostics: [TopologyDiagnostic]) { self.diagnostics = diagnostics }

    /// Describes a file that cannot be read as text.
    public init(_ error: InputError) {
        self.diagnostics = [
            TopologyDiagnostic(
                path: error.name,
                line: error.position?.line,
                column: error.position?.column,
                message: error.message + (error.hint.isEmpty ? "" : ". " + error.hint)
            )
        ]
    }

    /// Creates an error about the whole file.
    init(path: String, _ message: String) {
        self.diagnostics = [TopologyDiagnostic(path: path, message: message)]
    }

    /// One line per error.
    public var description: String {
        self.diagnostics.map(\.description).joined(separator: "\n")
    }
}

/// Finds the known word that a user probably meant.
public enum SpellingSuggestion {
    /// The length above which words are not checked for typos.
    private static let bytesMax = 40

    /// The candidate at the smallest edit distance, if near enough to be a slip: at most a third of
    /// the letters (rounded up), and at most three.
    public static func nearest(to word: String, among candidates: [String]) -> String? {
        let found = self.lowercased(word)
        guard !found.isEmpty, found.count <= self.bytesMax else { return nil }
        var best: (distance: Int, word: String)?
        for candidate in candidates where candidate != word {
            let bytes = self.lowercased(candidate)
            let limit = min((max(found.count, bytes.count) + 2) / 3, 3)
            guard abs(found.count - bytes.count) <= limit else { continue }
            let distance = self.editDistance(found, bytes)
            guard distance <= limit, distance < min(best?.distance ?? .max, bytes.count) else {
                continue
            }
            best = (distance, candidate)
        }
        return best?.word
    }

    /// `; did you mean 'x'?` or, without a near word, the given text.
    public static func didYouMeanSuffix(
        for word: String,
        among candidates: [String],
        otherwise: String
    ) -> String {
        guard let nearest = self.nearest(to: word, among: candidates) else { return otherwise }
        return "; did you mean '\(nearest)'?"
    }

    /// Edits (insert, delete, replace, swap of neighbours) that turn one into the other: the
    /// optimal string alignment distance.
    private static func editDistance(_ left: [UInt8], _ right: [UInt8]) -> Int {
        var beforeLast = [Int](repeating: 0, count: right.count + 1)
        var last = Array(0...right.count)
        for row in 1..<left.count + 1 {
            var current = [Int](repeating: row, count: right.count + 1)
            for column in 1..<right.count + 1 {
                let isSame = left[row - 1] == right[column - 1]
                var best = min(last[column], current[column - 1]) + 1
                best = min(best, last[column - 1] + (isSame ? 0 : 1))
                if row > 1, column > 1, left[row - 1] == right[column - 2],
                    left[row - 2] == right[column - 1]
                {
                    best = min(best, beforeLast[column - 2] + 1)
                }
                current[column] = best
            }
            beforeLast = last
            last = current
        }
        return last[right.count]
    }

    private static func lowercased(_ word: String) -> [UInt8] {
        word.utf8.map { $0 >= 0x41 && $0 <= 0x5A ? $0 | 0x20 : $0 }
    }
}
