import CommandKit
import ControlAPI

/// Renders the span counts of the gateway and all nodes for `atoll status`.
enum TracingStatusView {
    /// Returns an empty string if tracing is off.
    static func render(_ status: ClusterStatus, style: TextStyle) -> String {
        let gateway = status.gateway.traces.flatMap { $0 }
        let reports = ([gateway] + status.nodes.map { $0.report?.traces }).compactMap { $0 }
        guard let address = reports.first?.address else { return "" }
        let (sent, waiting, dropped) = reports.reduce((0, 0, 0) as (UInt64, UInt64, UInt64)) {
            ($0.0 &+ $1.sent, $0.1 &+ $1.waiting, $0.2 &+ $1.dropped)
        }
        var text = "spans to \(address): \(sent) sent, \(waiting) waiting"
        if dropped > 0 { text += ", " + style.yellow("\(dropped) dropped") }
        if let error = reports.compactMap(\.error).first {
            text += "; " + style.red(error)
        }
        return text + "\n"
    }
}
