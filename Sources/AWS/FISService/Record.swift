import AWSProtocols
import JSON
import Primitives

/// A template or an experiment as it is told and kept.
struct Record: Equatable, Sendable {
    /// The client's, of the request that made it.
    let token: String
    /// Counts a region's records in the order in which they were made.
    let number: Int
    var json: JSONValue
    /// Of an experiment: what its targets stand for; nil while that is not known.
    var resolved: [JSONValue]?

    var id: String { self.json["id"]?.string ?? "" }
    var status: Status? { Status(rawValue: self.json["state"]?["status"]?.string ?? "") }

    init(token: String, number: Int, _ json: JSONValue) {
        self.token = token
        self.number = number
        self.json = json
    }

    init?(saved: JSONValue) {
        guard let token = saved["token"]?.string, let json = saved["json"],
            let number = saved["number"]?.int, (0..<1 << 48).contains(number),
            json["id"]?.string != nil
        else { return nil }
        self.init(token: token, number: number, json)
        self.resolved = saved["resolved"]?.array
    }

    var saved: JSONValue {
        [
            "token": .string(self.token), "number": .integer(self.number), "json": self.json,
            "resolved": self.resolved.map { .array($0) } ?? .null,
        ]
    }

    /// Its line in a list, which has the newest first.
    func item(_ members: [String]) -> (key: Int, json: JSONValue) {
        (-self.number, self.json.keeping(members))
    }

    /// Ends an experiment that was under way when its cluster stopped: no fault outlives that.
    mutating func interrupt(at now: WallTime) {
        let reason = JSONValue.string("The cluster was stopped while the experiment ran.")
        self.json["state"] = ["status": "failed", "reason": reason]
        self.json["endTime"] = .seconds(now)
        for entry in self.json["actions"]?.members ?? [] {
            let status = Status(rawValue: entry.value["state"]?["status"]?.string ?? "")
            guard status?.isFinal != true else { continue }
            self.json["actions"]?[entry.name]?["state"] = [
                "status": status == .pending ? "cancelled" : "failed", "reason": reason,
            ]
        }
    }
}
