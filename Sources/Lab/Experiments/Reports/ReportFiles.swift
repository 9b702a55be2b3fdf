public import CommandKit
import Dashboard
import JSON
import Primitives
public import RunReports
import UserText
import VerdictViews

/// Writes a run's report as JSON, HTML and JUnit XML.
public enum ReportFiles {
    public static func write(_ report: RunReport, to directory: RunDirectory) throws(ClusterError) {
        try self.write(report.json.serialized(), to: directory.json)
        try self.writeViews(of: report, to: directory)
    }

    /// Leaves the JSON as it is, because its modification time identifies the latest run.
    public static func writeViews(of report: RunReport, to directory: RunDirectory)
        throws(ClusterError)
    {
        try self.write(self.renderHTML(report), to: directory.page)
        try self.write(Array(JUnitSuite(report).xml.utf8), to: directory.junit)
    }

    public static func write(_ bytes: [UInt8], to path: String) throws(ClusterError) {
        do { try Files.write(bytes, to: path) } catch {
            throw ClusterError(error.description, hint: "Check free disk space: df -h .")
        }
    }

    /// Returns a page that contains its style sheet, its scripts and its data.
    public static func renderHTML(_ report: RunReport) -> [UInt8] {
        let text = { (name: String) in
            String(decoding: EmbeddedFiles.bytes(of: "report/" + name), as: UTF8.self)
        }
        let modules = EmbeddedFiles.names.filter { $0.hasPrefix("report/") && $0.hasSuffix(".js") }
        let imports = modules.map { name in
            let code = String(
                decoding: Base64.encoded(EmbeddedFiles.bytes(of: name)),
                as: UTF8.self
            )
            return "\"\(name)\": \"data:text/javascript;base64,\(code)\""
        }
        let parts = text("index.html").split(separator: "ATOLL_INSERT").map { Array($0.utf8) }
        let insertions = [
            Array(text("report.css").utf8),
            DashboardAssets.escapeForScriptTag(report.json.serialized()),
            Array(imports.joined(separator: ",\n").utf8), [],
        ]
        precondition(parts.count == insertions.count, "the template has a place for each part")
        return zip(parts, insertions).flatMap { $0 + $1 }
    }
}
