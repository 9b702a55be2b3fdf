import JSON

/// Translates a built-in demo file into a guided demo, so that the dashboard plays the same file.
///
/// The file has two regions and one table, whose items have the key `id` and one number.
struct DemoFileTranslator {
    /// What the dashboard's list says about a demo file, and the demo that it follows there.
    struct Listing {
        var name, summary: String
        var affects: String?
        var follows: String
    }

    static let listings = [
        Listing(
            name: "lost-update",
            summary: "Two regions count visitors in one item while the link is cut.",
            affects: "the link between {a} and {b}",
            follows: "stale-read"
        ),
        Listing(
            name: "clock-skew",
            summary: "A clock runs ahead, and a newer write loses to an older one.",
            affects: "the clocks of {b}",
            follows: "lost-update"
        ),
        Listing(
            name: "half-a-transaction",
            summary: "Another region sees one write of a transfer without the other.",
            follows: "cut-and-heal"
        ),
    ]

    private let file: JSONValue
    /// The templates that replace the names of the file's regions and table.
    private let templates: [Substring: String]
    private let items: [JSONValue.Member]
    private let number: String
    private var steps: [JSONValue] = []
    private var narration: String?
    private var isPaused = true

    init(_ file: JSONValue) {
        let regions = file.stringArrayMember("regions")
        let table = file.arrayMember("tables").compactMap { $0["name"]?.string }
        // A statement of the setup is INSERT INTO table VALUE {'id': 'KEY', 'ATTRIBUTE': NUMBER}.
        let setup = file.stringArrayMember("setup").map { $0.split(separator: "'") }
        precondition(regions.count == 2 && table.count == 1 && setup.allSatisfy { $0.count == 7 })
        self.file = file
        self.templates = [
            regions[0][...]: "{a}", regions[1][...]: "{b}", table[0][...]: "\"{table}\"",
        ]
        self.items = setup.map { .init(String($0[3]), .string(String($0[6].filter(\.isNumber)))) }
        self.number = String(setup[0][5])
    }

    mutating func translate(as listing: Listing) -> JSONValue {
        for step in self.file.arrayMember("steps") { self.add(step) }
        let last = self.steps.count - 1
        let result = [self.steps[last]["result"]?.string, self.narration].compactMap { $0 }
        self.steps[last]["result"] = .string(result.joined(separator: " "))
        self.steps[last]["showsDiagram"] = true
        var readings = self.items.map { JSONValue.Member($0.name, ["get": .string($0.name)]) }
        if readings.count > 1 { readings.append(.init("sum", ["sum": "$table"])) }
        let pause: JSONValue = ["fault": "pause-replication {a} {b} --table {table}"]
        var demo: JSONValue = [
            "title": self.file["title"] ?? .null, "summary": .string(listing.summary),
            "number": .string(self.number), "setup": [["prepare": .object(self.items)], pause],
            "readings": .object(readings), "diagram": .array(self.items.map { .string($0.name) }),
            "steps": .array(self.steps),
        ]
        demo["affects"] = listing.affects.map(JSONValue.string)
        return demo
    }

    private mutating func add(_ step: JSONValue) {
        if let text = step["say"] {
            self.narration = self.makeTemplate(text)
        } else if let fault = step["fault"] {
            self.add([["fault": .string(self.makeTemplate(fault))]], button: "Run", text: "")
        } else if step["heal"] != nil {
            // This also ends the pause.
            self.isPaused = false
            self.add([["heal": "all"]], button: "Deliver", text: "Heal the faults.")
        } else if let delivery = step["deliver"] {
            self.addDelivery(ofKey: delivery["key"]?.string)
        } else {
            self.addRequest(step)
        }
    }

    /// Starts a step at each narration, and at each change between requests and deliveries.
    private mutating func add(_ actions: [JSONValue], button: JSONValue, text: String) {
        if self.narration != nil || self.steps.last?["button"] != button {
            self.steps.append(["text": .string(self.narration ?? text), "button": button])
            self.narration = nil
        }
        let last = self.steps.count - 1
        self.steps[last]["run"] = .array(self.steps[last].arrayMember("run") + actions)
    }

    private mutating func addRequest(_ step: JSONValue) {
        precondition(self.isPaused, "no request follows a heal")
        let texts = (step["sql"].map { [$0] } ?? step.arrayMember("transaction"))
            .map(self.makeTemplate)
        let statements = texts.map { JSONValue.object([.init("Statement", .string($0))]) }
        let region = self.makeTemplate(step["in"] ?? .null)
        let isTransaction = step["transaction"] != nil
        let request: JSONValue = [
            "dynamodb": isTransaction ? "ExecuteTransaction" : "ExecuteStatement",
            "request": isTransaction ? ["TransactStatements": .array(statements)] : statements[0],
            "in": .string(region), "as": "answer",
            "log": .string("\(region) \(texts.joined(separator: "; ")) → {it.status}"),
        ]
        let actions = [request, ["changes": "$table", "as": "sent"]]
        self.add(actions, button: "Run", text: "Send the next request to \(region).")
        self.steps[self.steps.count - 1]["result"] = .string(
            texts.allSatisfy { $0.hasPrefix("SELECT") }
                ? "\(region) returns {answer.body.Responses.Item.\(self.number).N}."
                : "Every write is acknowledged, and waits on the link."
        )
    }

    private mutating func addDelivery(ofKey key: String?) {
        var actions: [JSONValue] = []
        if self.isPaused {
            let changes = key.map { "$it.key/id/S=\($0)" } ?? "$it"
            actions = [["changes": "$table"], ["deliver": .string(changes)]]
        }
        if key == nil {
            actions += [["pending": 0]] + self.items.map { Self.awaitConflict(of: $0.name) }
        }
        self.add(actions, button: "Deliver", text: "Deliver the pending changes.")
        let last = self.steps.count - 1
        self.steps[last]["result"] = .string(
            key.map { "The change of \($0) has arrived." } ?? "{loss}"
        )
        if key == nil, self.isPaused { self.steps[last]["pendingLeft"] = 0 }
    }

    /// Returns an action that waits for the record of a conflict, if both regions wrote an item.
    private static func awaitConflict(of key: String) -> JSONValue {
        let wait: JSONValue = [
            "versions": .string(key), "if": .string("$sent.key/id/S=\(key).source={b}.count()"),
            "select": "$it.conflicts.count()", "above": 0, "waits": true,
        ]
        return ["do": [wait], "if": .string("$sent.key/id/S=\(key).source={a}.count()")]
    }

    private func makeTemplate(_ text: JSONValue) -> String {
        precondition(!text.displayText.contains("{"), "a brace would start a template")
        let words = text.displayText.split(separator: " ")
        return words.map { self.templates[$0] ?? String($0) }.joined(separator: " ")
    }
}
