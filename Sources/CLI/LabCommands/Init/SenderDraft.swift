import Functions
import JSON
import TableTemplates

/// The Python program that feeds an application without HTTP routes.
struct SenderDraft {
    /// The request to the user.
    let request: String
    /// The lines of the program.
    let lines: [String]

    /// The program sends one message a second, and so outlasts the draft's fault.
    static let messageCount = 30

    init(_ input: TemplateOutline.Input, tables: [TableCreationPlan]) {
        let message = #"json.dumps({"id": f"item-{n}"})"#
        let group = #", MessageGroupId="all", MessageDeduplicationId=str(n)"#
        var request = "Replace the message with one that your function understands."
        let setup: [String]
        let call: String
        switch input {
        case .queue(let name):
            setup = [
                #"queue = boto3.resource("sqs").get_queue_by_name(QueueName=\#(Self.quote(name)))"#
            ]
            call =
                "queue.send_message(MessageBody=\(message)\(name.hasSuffix(".fifo") ? group : ""))"
        case .topic(let name):
            setup = [
                #"topics = boto3.resource("sns").topics.all()"#,
                "topic = next(t for t in topics if t.arn.endswith(\(Self.quote(":" + name))))",
            ]
            call = "topic.publish(Message=\(message)\(name.hasSuffix(".fifo") ? group : ""))"
        case .bus(let name):
            request = "Give the event a source, a type and a detail that your rule matches."
            setup = [
                #"events = boto3.client("events")"#,
                "bus = \(Self.quote(name))",
                #"event = {"EventBusName": bus, "Source": "app", "DetailType": "test"}"#,
            ]
            call = #"events.put_events(Entries=[{**event, "Detail": \#(message)}])"#
        case .stream(let name):
            request = "Replace the item with one that your function understands."
            let keys = tables.first { $0.name == name }?.keyNames ?? ["id"]
            let item = keys.map { #"\#(Self.quote($0)): f"item-{n}""# }.joined(separator: ", ")
            setup = [#"table = boto3.resource("dynamodb").Table(\#(Self.quote(name)))"#]
            call = "table.put_item(Item={\(item)})"
        case .schedule:
            self.request = "Make the fault last longer than the period of your schedule."
            self.lines = []
            return
        }
        self.request = request
        self.lines =
            ["import json, time, boto3"] + setup
            + ["for n in range(\(Self.messageCount)):", "    " + call, "    time.sleep(1)"]
    }

    /// A JSON string is also a literal in Python.
    private static func quote(_ text: String) -> String {
        String(decoding: JSONValue.string(text).serialized(), as: UTF8.self)
    }
}
