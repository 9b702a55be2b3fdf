import CommandKit
import JSON
import ObjectStore
import OperatingSystem
import UserText

/// The data files of a full export on disk, verified against its manifests.
struct ExportFolder {
    private static let summaryLimit = FileSizeLimit("an export's summary", mebibytes: 1)
    private static let manifestLimit = FileSizeLimit("an export's manifest", mebibytes: 32)

    private(set) var paths: [String] = []
    private(set) var warnings: [String] = []
    private let folder: String

    /// Finds the only export in a folder, or below its `AWSDynamoDB`.
    init(under root: String) throws(ClusterError) {
        let candidates = [root, root + "/AWSDynamoDB"].flatMap { parent in
            [parent] + Files.entryNames(in: parent).map { parent + "/" + $0 }
        }
        let exports = Set(candidates).filter { Files.exists($0 + "/manifest-summary.json") }
            .sorted()
        guard exports.count == 1 else {
            throw ClusterError(
                "\(root) is a folder that does not contain exactly one full export",
                hint: exports.isEmpty
                    ? "Specify a file, or the folder with manifest-summary.json."
                    : "Choose one: "
                        + exports.map(TextEscaper.quoteForShell).joined(separator: ", ")
            )
        }
        self.folder = exports[0]
        let summary: JSONValue
        do throws(InputError) {
            let path = self.folder + "/manifest-summary.json"
            summary = try TextFile(path, limit: Self.summaryLimit).parseJSON()
        } catch { throw ClusterError(error) }
        guard summary["exportType"] != "INCREMENTAL_EXPORT", summary["exportFromTime"] == nil else {
            throw ClusterError(
                "\(root) is an incremental export, which holds changes and not items",
                hint: "Import a full export, or the new images of a data file: --from NewImage"
            )
        }
        let present = Files.entryNames(in: self.folder + "/data").map {
            self.folder + "/data/" + $0
        }
        guard Files.exists(self.folder + "/manifest-files.json") else {
            self.paths = present
            self.warnings = ["manifest-files.json is missing, so checksums are not verified"]
            let counts = try present.map(Self.countLines)
            try self.checkItemCount(counts.reduce(0, +), against: summary)
            return
        }
        try self.checkItemCount(self.readManifest(), against: summary)
        let unlisted = Set(present).subtracting(self.paths).sorted()
        guard !unlisted.isEmpty else { return }
        let names = JSONLayout.formatNameList(
            unlisted.map { String($0.split(separator: "/").last ?? "") }
        )
        self.warnings = ["files that the manifest does not list are not imported: \(names)"]
    }

    /// Verifies and collects each file of the manifest, and returns the number of their items.
    private mutating func readManifest() throws(ClusterError) -> Int {
        let path = self.folder + "/manifest-files.json"
        let scanner = JSONScanner(ImportInput(file: path))
        var (total, seen) = (0, Set<String>())
        while try scanner.peek() != nil {
            let position = TextPosition(line: scanner.line)
            let entry = try scanner.parseValue()
            guard let name = entry["dataFileS3Key"]?.string?.split(separator: "/").last,
                seen.insert(String(name)).inserted, scanner.bytesRead <= Self.manifestLimit.bytes
            else {
                let message =
                    "expected the dataFileS3Key of another file, in a manifest of at most "
                    + "\(Self.manifestLimit.mebibytes) MiB"
                throw ClusterError(InputError(path, at: position, message, hint: self.hint))
            }
            total += try self.verifyAndAddFile(self.folder + "/data/" + name, manifestEntry: entry)
        }
        return total
    }

    /// Verifies one data file, and returns the number of its items.
    private mutating func verifyAndAddFile(_ listed: String, manifestEntry entry: JSONValue)
        throws(ClusterError) -> Int
    {
        // The user may have unpacked the file; its checksum then does not apply.
        let isUnpacked = !Files.exists(listed) && listed.hasSuffix(".gz")
        let path = isUnpacked ? String(listed.dropLast(".gz".count)) : listed
        let expected = entry["itemCount"]?.int
        guard Files.exists(path), Files.size(path) > 0 || isUnpacked || expected == 0 else {
            throw self.invalidExportError(
                state: "incomplete",
                path: listed,
                problem: "is missing or empty"
            )
        }
        if !isUnpacked, let checksum = entry["md5Checksum"]?.string,
            try Self.checksum(of: path) != checksum
        {
            throw self.invalidExportError(
                state: "damaged",
                path: path,
                problem: "does not have the manifest's MD5 checksum"
            )
        }
        let count = try Self.countLines(path)
        if let expected, count != expected {
            throw self.invalidExportError(
                state: "damaged",
                path: path,
                problem: "has \(count) items; the manifest says \(expected)"
            )
        }
        self.paths.append(path)
        return count
    }

    private func checkItemCount(_ total: Int, against summary: JSONValue) throws(ClusterError) {
        guard let expected = summary["itemCount"]?.int, expected != total else { return }
        let problem = "has \(total) items; manifest-summary.json says \(expected)"
        throw self.invalidExportError(
            state: total < expected ? "incomplete" : "damaged",
            path: self.folder,
            problem: problem
        )
    }

    private var hint: String {
        "Copy it again, or import it unverified: "
            + "zcat -f \(TextEscaper.quoteForShell(self.folder))/data/* | "
            + "atoll table import - --name NAME"
    }

    private func invalidExportError(state: String, path: String, problem: String) -> ClusterError {
        let name = TextEscaper.escapeForTerminal(path, max: .max)
        return ClusterError("the export is \(state): \(name) \(problem)", hint: self.hint)
    }

    private static func checksum(of path: String) throws(ClusterError) -> String {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw ImportInput.fileError(operation: "read", path: path) }
        defer { close(file) }
        let digest = Digest.md5()
        while let piece = try ImportInput.readChunk(from: file, name: path) { digest.update(piece) }
        return digest.finishAsBase64()
    }

    /// Counts the lines that are not empty; an export has one item on each.
    private static func countLines(_ path: String) throws(ClusterError) -> Int {
        let stream = InputStream(ImportInput(file: path))
        var (count, isInLine) = (0, false)
        while let piece = try stream.next() {
            for byte in piece {
                if byte > 0x20, !isInLine { count += 1 }
                isInLine = byte > 0x20 || isInLine && byte != 0x0A
            }
        }
        return count
    }
}
