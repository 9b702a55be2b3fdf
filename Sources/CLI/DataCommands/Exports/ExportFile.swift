import CommandKit
import Compression
import DataModel
import ImportSources
import JSON
import OperatingSystem

/// Writes all items of an export to one file, which appears atomically.
final class ExportFile {
    enum Format: String, CaseIterable {
        case dynamoDBJSON = "dynamodb-json"
        case ion, json, csv

        /// Whether DynamoDB writes this format; the others are converted from DynamoDB JSON.
        var isNative: Bool { self == .dynamoDBJSON || self == .ion }
    }

    private static let columnsMax = 1_000

    private let path: String
    /// The temporary path; nil for a pipe or a device, which is written directly.
    private let temporary: String?
    private let file: Int32
    private var gzip: GzipWriter?
    private var buffer: [UInt8] = []
    private(set) var bytes = 0
    private var csv: CSVWriter

    /// The warning about formulas in a CSV file, if it has any.
    var warning: String? { self.csv.warning }

    /// Opens the file at once, so that an unwritable path fails before any work is done.
    init(_ path: String, mayReplace: Bool, escapesFormulas: Bool) throws(ClusterError) {
        self.csv = CSVWriter(escapesFormulas: escapesFormulas)
        var status = stat()
        let isThere = path != "-" && stat(path, &status) == 0
        let isStream = path == "-" || isThere && status.st_mode & S_IFMT != S_IFREG
        guard isStream || !isThere || mayReplace else {
            throw ClusterError(
                "\(path) already exists",
                hint: "Choose another file, or use --force to replace it."
            )
        }
        self.path = isStream ? path : Files.resolvingSymlinks(path)
        self.temporary = isStream ? nil : "\(self.path).\(getpid()).part"
        self.gzip = path.hasSuffix(".gz") ? GzipWriter() : nil
        self.file =
            path == "-"
            ? dup(STDOUT_FILENO)
            : open(self.temporary ?? path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard self.file >= 0 else { throw ImportInput.fileError(operation: "write", path: path) }
    }

    deinit {
        close(self.file)
        if let temporary = self.temporary { unlink(temporary) }
    }

    /// Converts the export's data files into this file, calling `progress` periodically.
    ///
    /// The `key` columns come first in CSV. Throws on a write error or after Ctrl-C.
    func writeItems(
        from data: ImportInput,
        format: Format,
        key: [String],
        progress: () -> Void
    ) throws(ClusterError) {
        if format.isNative {
            try data.forEachPiece { piece throws(ClusterError) in
                try self.write(piece, progress: progress)
            }
        } else {
            let source = data.openExportedItems()
            let columns = format == .csv ? try Self.collectColumnNames(of: source, key: key) : []
            if format == .csv {
                try self.write(
                    self.csv.encodeRecord(columns.map { .string($0) }),
                    progress: progress
                )
            }
            try Self.forEachItem(of: source) { cells throws(ClusterError) in
                let item = JSONValue.object(cells.map { .init($0.name, $0.value.plain) })
                let line =
                    format == .csv
                    ? self.csv.encodeRecord(columns.map { item[$0] ?? .null })
                    : item.serialized() + [0x0A]
                try self.write(line, progress: progress)
            }
        }
        try self.flush(isLast: true)
        guard let temporary = self.temporary else { return }
        guard fsync(self.file) == 0, rename(temporary, self.path) == 0,
            (try? Files.syncName(of: self.path)) != nil
        else {
            throw ImportInput.fileError(operation: "write", path: self.path)
        }
    }

    private static func forEachItem(
        of source: any ImportSource,
        _ take: (SourceRow.Cells) throws(ClusterError) -> Void
    ) throws(ClusterError) {
        try source.forEachRow { row throws(ClusterError) in
            let cells = try row.cells.mapError {
                ClusterError("the export is damaged: \($0.reason)", hint: $0.found)
            }.get()
            try take(cells)
            return true
        }
    }

    private static func collectColumnNames(of source: any ImportSource, key: [String])
        throws(ClusterError)
        -> [String]
    {
        var names: Set<String> = []
        try self.forEachItem(of: source) { cells throws(ClusterError) in
            names.formUnion(cells.lazy.map(\.name))
            guard names.count <= self.columnsMax else {
                throw ClusterError(
                    "the items have more than \(self.columnsMax) different attributes",
                    hint: "Use --format json."
                )
            }
        }
        return names.isEmpty ? key : key.filter(names.contains) + names.subtracting(key).sorted()
    }

    private func write(_ bytes: [UInt8], progress: () -> Void) throws(ClusterError) {
        self.buffer += bytes
        guard self.buffer.count >= 1 << 16 else { return }
        try self.flush(isLast: false)
        progress()
    }

    private func flush(isLast: Bool) throws(ClusterError) {
        var bytes = self.gzip?.append(self.buffer) ?? self.buffer
        if isLast { bytes += self.gzip?.finish() ?? [] }
        self.buffer.removeAll(keepingCapacity: true)
        self.bytes += bytes.count
        guard Files.write(bytes, to: self.file) else {
            throw errno == EPIPE
                ? ClusterError("", hint: "")
                : ImportInput.fileError(operation: "write", path: self.path)
        }
    }
}
