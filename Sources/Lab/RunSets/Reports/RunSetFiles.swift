public import CommandKit
import Experiments
import JSON
import LabKit
public import RunReports

/// Writes a set's report as JSON, HTML and JUnit XML, and as a baseline to commit.
public enum RunSetFiles {
    public static func write(_ report: RunSetReport, to directory: String) throws(ClusterError) {
        let page = RunSetPage(report: report) { self.link(to: $0, from: directory) }
        try self.write(report.json.prettyPrinted() + "\n", to: directory + "/report.json")
        try self.write(page.html, to: directory + "/report.html")
        try self.write(JUnitSuite(report).xml, to: directory + "/junit.xml")
        guard !report.kind.isSearch else { return }
        try self.write(report.baselineText, to: directory + "/baseline.json")
    }

    /// Returns the path of a run's page, relative if possible, so that the set can be moved.
    private static func link(to run: RunSummary, from directory: String) -> String? {
        let root = Files.absolutePath(directory) + "/"
        let page = (run.directory.hasPrefix("/") ? "" : root) + run.directory + "/report.html"
        guard !run.directory.isEmpty, Files.exists(page) else { return nil }
        return String(page.trimmingPrefix(root))
    }

    private static func write(_ text: String, to path: String) throws(ClusterError) {
        try ReportFiles.write(Array(text.utf8), to: path)
    }
}
