import CommandKit
import JSON

/// What `atoll status` says of spans: the sum of what the gateway and the nodes tell.
enum TraceNotice {
    /// Empty where nothing is traced.
    static func text(_ status: JSONValue, _ style: TextStyle) -> String {
        let nodes = status.list("regions").flatMap { $0.list("nodes") }.map { $0["report"] }
        let reports = ([status["gateway"]] + nodes).compactMap { $0?["traces"] }
        guard let address = reports.compactMap({ $0["address"]?.string }).first else { return "" }
        func sum(_ name: String) -> UInt64 { reports.reduce(0) { $0 &+ ($1[name]?.uint64 ?? 0) } }
        var text = "spans to \(address): \(sum("sent")) sent, \(sum("waiting")) waiting"
        if sum("dropped") > 0 { text += ", " + style.yellow("\(sum("dropped")) dropped") }
        if let error = reports.compactMap({ $0["error"]?.string }).first {
            text += "; " + style.red(error)
        }
        return text + "\n"
    }
}
