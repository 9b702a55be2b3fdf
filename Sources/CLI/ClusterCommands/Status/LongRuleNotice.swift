import ClusterReports
import CommandKit
import JSON
import Primitives

/// What `atoll status` says of the scale of time, and of replicas whose time runs out.
enum LongRuleNotice {
    /// Empty where time is real and every replica has its permission.
    static func text(_ status: JSONValue, _ style: TextStyle) -> String {
        let time = status["time"]?.uint64.flatMap(TimeScale.init(factor:)) ?? .real
        var text = ""
        if time != .real {
            let day = Figures.longDuration(time.span(written: .seconds(86_400)))
            text +=
                style.yellow("time \(time.text): ")
                + "long timeouts are accelerated; one day takes \(day)\n"
        }
        for region in status.list("regions") {
            for table in TableReport.all(in: region) {
                guard let denial = table.denial else { continue }
                let fate = denial["isStrong"] == true ? "permanently lost" : "a single-Region table"
                let left = denial["leftMs"]?.uint64.map {
                    " in " + Figures.duration(.milliseconds($0), at: time)
                }
                text += style.red(table.isKeyless ? "no KMS key: " : "no permission to replicate: ")
                text +=
                    "\(table.name) in \(region["name"]?.string ?? "?") "
                    + "\(left == nil ? "is" : "will be") \(fate)\(left ?? "")\n"
            }
        }
        return text
    }
}
