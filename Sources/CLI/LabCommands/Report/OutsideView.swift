import CommandKit
import RunReports

/// Renders the calls to each outside service, and the calls of one key that was repeated.
enum OutsideView {
    static func render(_ report: RunReport) -> String {
        (report.outside ?? []).flatMap(self.lines).map(ReportView.line).joined()
    }

    private static func lines(of service: RunReport.OutsideService) -> [String] {
        let regions = service.regions.filter { $0.calls > 0 }.map {
            "\($0.calls) from \($0.region)"
        }
        var text = "\(service.name): " + DisplayFormat.pluralize(service.calls, "call")
        if !regions.isEmpty { text += " (\(regions.joined(separator: ", ")))" }
        if service.idempotent != nil { text += ", \(service.replayed) replayed" }
        if service.once != nil { text += ", \(service.repeated) repeated" }
        guard let example = service.example else { return [text] }
        let calls = example.calls.map { "\($0.region) at \(ReportView.tenths($0.at)) s" }
        let more = example.callCount - calls.count
        return [
            text,
            "  \(service.once ?? "") \(example.key): " + calls.joined(separator: ", ")
                + (more > 0 ? " and \(more) more" : ""),
        ]
    }
}
