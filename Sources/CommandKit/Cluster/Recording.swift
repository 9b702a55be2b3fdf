import EventLoop

/// The files of one recording: a folder whose parts are a history together.
///
/// ```
/// clients.jsonl       what clients asked and were told, as the gateway saw it
/// us-east-1-a.jsonl   what the replicas of that node did; one a node
/// history.jsonl       all in one, of a simulation
/// ```
public struct Recording: Equatable, Sendable {
    public let folder: String

    private static let ending = ".jsonl"
    private static let firstName = "clients" + ending

    public init(_ folder: String) { self.folder = folder }

    /// The recording that a gateway writes to.
    public init(clients path: String) { self.folder = Files.directory(of: path) }

    public var clients: String { self.folder + "/" + Self.firstName }
    public func part(of node: String) -> String { self.folder + "/" + node + Self.ending }
    public var simulation: String { self.part(of: "history") }

    /// The parts that are there, the clients' first.
    public var parts: [String] {
        let names = Files.names(in: self.folder).filter { $0.hasSuffix(Self.ending) }
        let first = names.filter { $0 == Self.firstName }
        return (first + names.filter { $0 != Self.firstName }).map { self.folder + "/" + $0 }
    }

    /// Refuses a folder that holds something: a recording cannot be made again, and is all that
    /// its folder holds.
    ///
    /// - Throws: what is there, and the ways out.
    public func checkIsFree() throws(ClusterError) {
        let other = "Name another folder: --record FOLDER"
        guard !Files.exists(self.folder) || Files.isDirectory(self.folder) else {
            throw ClusterError("\(self.folder) is a file; a recording is a folder", hint: other)
        }
        let held = Files.names(in: self.folder).filter { name in
            !name.hasSuffix(Self.ending) || Self.holdsEvents(self.folder + "/" + name)
        }
        guard let first = held.first else { return }
        let more = held.count > 1 ? " and \(held.count - 1) more" : ""
        guard held.allSatisfy({ $0.hasSuffix(Self.ending) }) else {
            throw ClusterError(
                "\(self.folder) holds \(first)\(more); a recording has a folder of its own",
                hint: other
            )
        }
        throw ClusterError(
            "\(self.folder)/\(first)\(more) would be lost: an earlier recording is there",
            hint:
                "\(other); or delete what is there: rm \(StartCommand.quoted(self.folder))/*.jsonl"
        )
    }

    /// A start that failed leaves files with their first line alone.
    private static func holdsEvents(_ path: String) -> Bool {
        let size = Files.size(path)
        guard size > 0, size <= self.firstLineBytesMax, let bytes = try? Files.read(path) else {
            return size > 0
        }
        return !bytes.starts(with: self.firstLineStart)
            || bytes.firstIndex(of: UInt8(ascii: "\n")) != bytes.count - 1
    }

    private static let firstLineBytesMax = 64 * 1024
    private static let firstLineStart = Array(#"{"type":"history","#.utf8)

    /// Makes the folder and the clients' part, so that a wrong name is told before anything runs,
    /// and removes empty parts; ``checkIsFree()`` has seen that nothing is lost.
    public func prepare() throws(ClusterError) {
        do throws(FileError) {
            try Files.createDirectory(self.folder)
            for part in self.parts where part != self.clients { try Files.remove(part) }
        } catch {
            throw ClusterError(error.description, hint: "Name another folder: --record FOLDER")
        }
        do throws(LoopError) {
            try AppendFile(self.clients, emptied: true).close()
        } catch {
            throw ClusterError(error.description, hint: "Name another folder: --record FOLDER")
        }
    }
}
