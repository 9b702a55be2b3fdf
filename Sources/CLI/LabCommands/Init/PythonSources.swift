/// The guesses that a project's Python files allow: its server, and the code that creates a table.
struct PythonSources {
    private(set) var server: ProjectSurvey.Service?
    private(set) var tableScript: String?

    private static let filesMax = 500
    private static let servers = [
        (mark: "FastAPI(", start: "python3 -m uvicorn ", end: " --port $PORT"),
        (mark: "Flask(", start: "python3 -m flask --app ", end: " run --port $PORT"),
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

    /// Looks for a line such as `app = FastAPI(` outside any function.
    private static func findServer(in text: [UInt8], at path: String) -> ProjectSurvey.Service? {
        // A folder named src is no package, and its modules import each other without it.
        let directory = path.hasPrefix("src/") ? "src" : nil
        let module = path.dropLast(".py".count).split(separator: "/").dropFirst(
            directory == nil ? 0 : 1
        )
        guard module.allSatisfy(self.isName) else { return nil }
        for line in String(decoding: text, as: UTF8.self).split(whereSeparator: \.isNewline) {
            let words = line.split(separator: " ", maxSplits: 2, omittingEmptySubsequences: false)
            guard words.count == 3, self.isName(words[0]), words[1] == "=",
                let server = self.servers.first(where: { words[2].hasPrefix($0.mark) })
            else { continue }
            let target = "\(module.joined(separator: ".")):\(words[0])"
            return ProjectSurvey.Service(
                name: "api",
                source: .command(server.start + target + server.end),
                origin: path,
                isStated: false,
                directory: directory
            )
        }
        return nil
    }
}
