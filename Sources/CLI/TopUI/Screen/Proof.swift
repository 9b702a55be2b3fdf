import CommandKit
import JSON

/// What a probe saw before and after a fault came about, or healed.
struct Proof {
    private let what: String
    private let before: String
    private let after: String
    private let isAsExpected: Bool
    /// Why what is as expected proves nothing.
    private let unproved: String?

    init(_ json: JSONValue) {
        self.what = json["what"]?.string ?? ""
        self.before = json["before"]?.string ?? ""
        self.after = json["after"]?.string ?? ""
        self.isAsExpected = (json["isAsExpected"] ?? json["ok"])?.bool ?? false
        self.unproved = json["unproved"]?.string
    }

    /// `us-east-1-a → eu-west-1-a: nothing arrives (5 lost), before: round trip 69.9 ms`; what was
    /// before is left out where it does not fit.
    func text(width: Int = .max) -> String {
        let now = "\(self.what): \(self.outcome)"
        guard self.unproved == nil, self.before != self.after else { return now }
        let whole = "\(now), before: \(self.before)"
        return CellText.columns(of: whole) <= width ? whole : now
    }

    /// `nothing arrives (5 lost)`.
    var outcome: String { self.after + (self.unproved.map { ", not verified: \($0)" } ?? "") }

    var isProved: Bool { self.isAsExpected && self.unproved == nil }

    var sign: String { self.unproved != nil ? "?" : self.isAsExpected ? "✓" : "✗" }

    var look: Look { self.unproved != nil ? .warning : self.isAsExpected ? .good : .bad }
}
