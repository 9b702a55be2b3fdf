/// The guesses that a project's Python files allow: its server, and the code that creates a table.
struct PythonSources {
    private(set) var server: ProjectSurvey.Service?
    private(set) var tableScript: String?

    private static let filesMax = 500
    private static let servers = [
        (type: "FastAPI", start: "python3 -m uvicorn ", end: " --port $PORT"),
        (type: "Flask", start: "python3 -m flask --app ", end: " run --port $PORT"),
    ]

    init(_ paths: [String], read: (String) -> [UInt8]) {
        for path in paths.prefix(Self.filesMax) {
            let text = read(path)
            if self.tableScript == nil, text.firstRange(of: "KeySchema".utf8) != nil {
                self.tableScript = path
            }
            self.server = self.server ?? Self.findServer(in: text, at: path)
        }
    }

    private static func isName(_ text: Substring) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    }

    /// Returns the variable to which an unindented line assigns a new instance of `type`.
    ///
    /// The line may have the form `app = Flask(` or `app: Flask = flask.Flask(`.
    private static func findVariable(ofType type: String, in line: Substring) -> Substring? {
        guard line.first?.isWhitespace == false, let end = line.firstIndex(of: "(") else {
            return nil
        }
        let isType = { (name: Substring) in name == type || name == "\(type.lowercased()).\(type)" }
        let sides = line[..<end].filter { !$0.isWhitespace }.split(separator: "=")
        guard sides.count == 2, isType(sides[1]) else { return nil }
        let target = sides[0].split(separator: ":")
        guard let variable = target.first, line.hasPrefix(variable), self.isName(variable),
            target.dropFirst().allSatisfy(isType)
        else { return nil }
        return variable
    }

    /// Looks for a server that the module creates outside any function.
    private static func findServer(in text: [UInt8], at path: String) -> ProjectSurvey.Service? {
        // A folder named src is no package, and its modules import each other without it.
        let directory = path.hasPrefix("src/") ? "src" : nil
        let module = path.dropLast(".py".count).split(separator: "/").dropFirst(
            directory == nil ? 0 : 1
        )
        guard module.allSatisfy(self.isName) else { return nil }
        for line in String(decoding: text, as: UTF8.self).split(whereSeparator: \.isNewline) {
            for server in self.servers {
                guard let variable = self.findVariable(ofType: server.type, in: line) else {
                    continue
                }
                let target = "\(module.joined(separator: ".")):\(variable)"
                return ProjectSurvey.Service(
                    name: "api",
                    source: .command(server.start + target + server.end),
                    origin: path,
                    isStated: false,
                    directory: directory
                )
            }
        }
        return nil
    }
}
