import Checkers
public import CommandKit
public import ExperimentMetrics
import Glibc
public import History

/// Takes a history's events one at a time.
protocol EventSink {
    init(host: HistoryHost)
    mutating func add(_ event: HistoryEvent, _ names: HistoryNames) throws(EvidenceError)
}

extension Evidence: EventSink {}

extension RunLog: EventSink {
    /// Reads the parts of a record that goes on, up to a time that has passed.
    public static func read(_ parts: [String], until cut: HistoryTime) throws(ClusterError)
        -> (log: RunLog, names: HistoryNames)
    {
        var files = HistoryFiles<RunLog>()
        // A node that applied nothing has no part.
        for part in parts where Files.exists(part) { try files.read(part, until: cut) }
        return (files.sink, files.names)
    }
}

/// Reads the parts of one history, a chunk at a time.
struct HistoryFiles<Sink: EventSink> {
    private(set) var sink = Sink(host: .simulation)
    private(set) var header = HistoryHeader(host: .simulation, regions: [])
    private(set) var names = HistoryNames(regions: [])
    private var former: HistoryReader?

    private static var chunkBytes: Int { 1 << 20 }

    /// Adds a file to the history; the first one tells its host.
    ///
    /// Where somebody writes on, all files are cut off at one time that has passed. Read one after
    /// the other to their ends, a later one would tell of writes that an earlier one lacks.
    mutating func read(_ path: String, until cut: HistoryTime? = nil) throws(ClusterError) {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw Self.unreadable(path, String(cString: strerror(errno))) }
        defer { close(file) }
        var reader = self.former.map { HistoryReader(continuing: $0) } ?? HistoryReader()
        let isFirst = self.former == nil
        self.former = nil
        var parts = Parts(sink: self.sink, isFirst: isFirst, cut: HistoryCut(at: cut ?? .max))
        self.sink = Sink(host: .simulation)
        do throws(HistoryError) {
            while let chunk = try Self.chunk(of: file) {
                try parts.feed(chunk, to: &reader)
            }
            // The last line of a file that grows may be half a one.
            if cut == nil { try parts.finish(&reader) }
        } catch {
            guard error.line > 0 else { throw Self.unreadable(path, error.message) }
            throw ClusterError(
                "\(path):\(error.line): \(error.message)",
                hint: "docs/reference/history-format.md describes the format."
            )
        }
        if isFirst { self.header = reader.header }
        self.sink = parts.sink
        self.names = reader.names
        self.former = reader
    }

    /// Nil at the file's end.
    ///
    /// - Throws: what cannot be read, as line 0.
    private static func chunk(of file: Int32) throws(HistoryError) -> [UInt8]? {
        var failure: Int32 = 0
        let chunk = [UInt8](unsafeUninitializedCapacity: Self.chunkBytes) { buffer, count in
            var got = 0
            repeat {
                got = Glibc.read(file, buffer.baseAddress, buffer.count)
            } while got < 0 && errno == EINTR
            if got < 0 { failure = errno }
            count = max(0, got)
        }
        guard failure == 0 else { throw HistoryError(line: 0, String(cString: strerror(failure))) }
        return chunk.isEmpty ? nil : chunk
    }

    private static func unreadable(_ path: String, _ reason: String) -> ClusterError {
        ClusterError(
            "cannot read \(path): \(reason)",
            hint: "\"atoll up --record FOLDER\" and \"atoll sim --record FOLDER\" write recordings."
        )
    }
}

/// The events of one file on their way into the sink.
private struct Parts<Sink: EventSink> {
    var sink: Sink
    var isFirst: Bool
    var cut: HistoryCut
    var pending: [(HistoryEvent, Int)] = []

    mutating func feed(_ chunk: [UInt8], to reader: inout HistoryReader) throws(HistoryError) {
        var failure: HistoryError?
        do throws(HistoryError) {
            try reader.feed(chunk) { (event, line) throws(HistoryError) in
                self.pending.append((event, line))
            }
        } catch {
            failure = error
        }
        // What precedes the wrong line may be wrong itself.
        try self.take(reader)
        if let failure { throw failure }
    }

    mutating func finish(_ reader: inout HistoryReader) throws(HistoryError) {
        try reader.finish { (event, line) throws(HistoryError) in
            self.pending.append((event, line))
        }
        try self.take(reader)
    }

    private mutating func take(_ reader: HistoryReader) throws(HistoryError) {
        if self.isFirst, !self.pending.isEmpty {
            self.sink = Sink(host: reader.header.host)
            self.isFirst = false
        }
        for (event, line) in self.pending where self.cut.keeps(event) {
            do throws(EvidenceError) {
                try self.sink.add(event, reader.names)
            } catch {
                throw HistoryError(line: line, error.message)
            }
        }
        self.pending.removeAll(keepingCapacity: true)
    }
}
