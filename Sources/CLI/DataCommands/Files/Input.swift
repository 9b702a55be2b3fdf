public import CommandKit
import Compression
import Glibc
import JSON

/// What is imported: a file, the data files of an export, or what a pipe brought.
///
/// It is read more than once: for what is in it, then for its rows.
public struct Input: Sendable {
    /// As it was given.
    public let name: String
    let paths: [String]

    public init(_ name: String) throws(ClusterError) {
        self.name = name == "-" ? "standard input" : name
        var status = stat()
        guard name == "-" || stat(name, &status) == 0 else { throw Self.failure("read", name) }
        switch status.st_mode & S_IFMT {
        case S_IFREG: self.paths = [name]
        case S_IFDIR: self.paths = try Self.dataFiles(under: name)
        default: self.paths = Input(name, open: try Self.spooled(name)).paths
        }
    }

    /// Of a file without a name, which this process keeps open.
    init(_ name: String, open file: Int32) {
        self.name = name
        self.paths = ["/proc/self/fd/\(file)"]
    }

    /// On disk.
    var bytes: Int { self.paths.reduce(0) { $0 + Files.size($1) } }

    static func failure(_ operation: String, _ name: String) -> ClusterError {
        ClusterError("cannot \(operation) \(name): \(String(cString: strerror(errno)))", hint: "")
    }

    private static func dataFiles(under folder: String) throws(ClusterError) -> [String] {
        let homes = [folder, folder + "/AWSDynamoDB"].flatMap { home in
            [home] + Files.names(in: home).map { home + "/" + $0 }
        }
        let exports = Set(homes).filter { Files.exists($0 + "/manifest-summary.json") }.sorted()
        guard exports.count == 1, Files.isDirectory(exports[0] + "/data") else {
            throw ClusterError(
                "\(folder) is a folder that does not contain exactly one full export",
                hint: exports.count > 1
                    ? "Choose one: " + exports.joined(separator: ", ") : "Specify a file."
            )
        }
        try self.checkIsWhole(export: exports[0])
        return Files.names(in: exports[0] + "/data").map { exports[0] + "/data/" + $0 }
    }

    /// Damage within a data file is found by gzip; that one is missing only the manifest tells.
    private static func checkIsWhole(export folder: String) throws(ClusterError) {
        let manifest = (try? Files.read(folder + "/manifest-files.json")) ?? []
        for line in manifest.split(separator: 0x0A) {
            let key = (try? JSONValue(parsing: Array(line)))?.text("dataFileS3Key")
            guard let name = key?.split(separator: "/").last else { continue }
            let path = "\(folder)/data/\(name)"
            // Somebody may have unpacked it.
            if Files.size(path) > 0 || Files.exists(String(path.dropLast(".gz".count))) { continue }
            throw ClusterError(
                "the export is incomplete: \(CellText.line(path)) is missing or empty",
                hint: "Copy it again; or import its other files one by one."
            )
        }
    }

    /// Copies what can be read only once into a file without a name, which ends with the process.
    private static func spooled(_ name: String) throws(ClusterError) -> Int32 {
        let pipe = name == "-" ? STDIN_FILENO : open(name, O_RDONLY | O_CLOEXEC)
        guard pipe >= 0, let copy = tmpfile().map(fileno) else { throw self.failure("read", name) }
        var chunk = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            let count = read(pipe, &chunk, chunk.count)
            try Interrupt.check()
            guard count != 0 else { return copy }
            guard count > 0 else { throw self.failure("read", name) }
            guard Files.write(Array(chunk[..<count]), to: copy) else {
                throw self.failure("keep a copy of", name)
            }
        }
    }
}

/// One reading of an input, decompressed: by pieces, by lines or by bytes.
final class InputStream {
    /// Of a line, a statement or a JSON document.
    static let recordBytesMax = 64 << 20

    let name: String
    private var paths: ArraySlice<String>
    private var file: Int32 = -1
    private var isAtStart = true
    private var decompressor: Decompressor?
    private var piece: [UInt8] = []
    private var offset = 0
    /// Where the next byte is, from 1; not counted by ``next()``.
    private(set) var line = 1

    init(_ input: Input) {
        self.name = input.name
        self.paths = input.paths[...]
    }

    deinit { if self.file >= 0 { close(self.file) } }

    func failure(_ message: String, line: Int, hint: String = "") -> ClusterError {
        ClusterError("\(self.name):\(line): \(message)", hint: hint)
    }

    /// Some more bytes, never none; nil at the end.
    func next() throws(ClusterError) -> [UInt8]? {
        while var piece = try self.decompressed() {
            if self.isAtStart, piece.starts(with: [0xEF, 0xBB, 0xBF]) { piece.removeFirst(3) }
            self.isAtStart = false
            if !piece.isEmpty { return piece }
        }
        return nil
    }

    private func decompressed() throws(ClusterError) -> [UInt8]? {
        while true {
            try Interrupt.check()
            if let piece = try self.unpacking({ () throws(CompressionError) in
                try self.decompressor?.next()
            }) {
                return piece
            }
            let isFirst = self.file < 0
            if isFirst {
                guard let path = self.paths.popFirst() else { return nil }
                self.file = open(path, O_RDONLY | O_CLOEXEC)
                guard self.file >= 0 else { throw Input.failure("read", path) }
            }
            var chunk = [UInt8](repeating: 0, count: 1 << 18)
            let count = read(self.file, &chunk, chunk.count)
            guard count >= 0 else { throw Input.failure("read", self.name) }
            chunk.removeLast(chunk.count - count)
            if isFirst, chunk.starts(with: [0x1F, 0x8B]) {
                self.decompressor = Decompressor(.gzip)
            } else if isFirst, chunk.starts(with: [0x28, 0xB5, 0x2F, 0xFD]) {
                self.decompressor = Decompressor(.zstd)
            }
            if count == 0 {
                try self.unpacking { () throws(CompressionError) in try self.decompressor?.finish()
                }
                close(self.file)
                (self.file, self.decompressor) = (-1, nil)
            } else if self.decompressor != nil {
                self.decompressor?.append(chunk)
            } else {
                return chunk
            }
        }
    }

    private func unpacking<Value>(
        _ body: () throws(CompressionError) -> Value
    ) throws(ClusterError) -> Value {
        do { return try body() } catch {
            throw ClusterError(
                "cannot decompress \(self.name): it is damaged or truncated",
                hint: ""
            )
        }
    }

    /// The next byte, which stays the next.
    func peek() throws(ClusterError) -> UInt8? {
        if self.offset == self.piece.count {
            (self.piece, self.offset) = (try self.next() ?? [], 0)
        }
        return self.offset < self.piece.count ? self.piece[self.offset] : nil
    }

    func byte() throws(ClusterError) -> UInt8? {
        guard let byte = try self.peek() else { return nil }
        self.offset += 1
        if byte == 0x0A { self.line += 1 }
        return byte
    }

    /// The rest of this line, without its end; nil at the end of all.
    func restOfLine() throws(ClusterError) -> [UInt8]? {
        guard try self.peek() != nil else { return nil }
        var bytes: [UInt8] = []
        while try self.peek() != nil {
            let end = self.piece[self.offset...].firstIndex(of: 0x0A) ?? self.piece.count
            bytes += self.piece[self.offset..<end]
            self.offset = end
            guard bytes.count <= Self.recordBytesMax else {
                throw self.failure("a line of more than 64 MB", line: self.line)
            }
            if end < self.piece.count { break }
        }
        _ = try self.byte()
        if bytes.last == 0x0D { bytes.removeLast() }
        return bytes
    }
}
