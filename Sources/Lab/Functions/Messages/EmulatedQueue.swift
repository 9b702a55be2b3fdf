import CommandKit
import EventLoop
import JSON
import Primitives

/// One SQS queue in an emulator.
@MainLoop struct EmulatedQueue {
    /// The numbers of a queue's messages.
    struct Depth {
        var visible = 0, inFlight = 0, delayed = 0

        var total: Int { self.visible + self.inFlight + self.delayed }
    }

    /// The visibility timeout that hides a message until Atoll itself releases it.
    static let leaseSeconds = 21_600
    nonisolated static let defaultVisibilitySeconds = 30
    /// The most messages in one request.
    static let requestSizeMax = 10

    let name: String
    let client: EmulatorClient
    private let url: JSONValue
    /// The ARN, whose account is the emulator's own.
    private(set) var arn = ""
    private(set) var visibilitySeconds = Self.defaultVisibilitySeconds
    /// The age at which a message expires; nil if the emulator does not report it.
    private(set) var retentionSeconds: Int?
    /// The dead-letter queue, and the number of receives after which a message moves there.
    private(set) var redrive: (queue: String, receivesMax: Int)?

    var isFIFO: Bool { self.name.hasSuffix(".fifo") }

    /// Opens a queue that exists, and gives it `attributes`.
    init(_ name: String, attributes: [String: String] = [:], in client: EmulatorClient)
        async throws(EmulatorClient.Failure)
    {
        (self.name, self.client) = (name, client)
        self.url =
            try await client.callSQS("GetQueueUrl", ["QueueName": .string(name)])["QueueUrl"] ?? ""
        var current = try await self.fetchAttributes()
        self.arn = current["QueueArn"]?.string ?? ""
        if !attributes.isEmpty {
            var members = JSONValue.object(attributes.map { .init($0, .string($1)) })
            if let redrive = Self.readRedrivePolicy(in: members) {
                let policy: JSONValue = [
                    "deadLetterTargetArn": .string(
                        "\(self.arn.dropLast(name.count))\(redrive.queue)"
                    ),
                    "maxReceiveCount": .integer(redrive.receivesMax),
                ]
                members["RedrivePolicy"] = .string(policy.compactText)
            }
            try await client.callSQS(
                "SetQueueAttributes",
                ["QueueUrl": self.url, "Attributes": members]
            )
            current = try await self.fetchAttributes()
        }
        if let seconds = current.count("VisibilityTimeout") {
            self.visibilitySeconds = min(43_200, max(0, seconds))
        }
        self.retentionSeconds = current.count("MessageRetentionPeriod")
        self.redrive = Self.readRedrivePolicy(in: current)
    }

    private static func readRedrivePolicy(in attributes: JSONValue) -> (
        queue: String, receivesMax: Int
    )? {
        guard let text = attributes["RedrivePolicy"]?.string,
            let policy = try? JSONValue(parsing: Array(text.utf8)),
            let queue = policy["deadLetterTargetArn"]?.string?.split(separator: ":").last
        else { return nil }
        return (String(queue), policy.count("maxReceiveCount") ?? 10)
    }

    private func fetchAttributes() async throws(EmulatorClient.Failure) -> JSONValue {
        let request: JSONValue = ["QueueUrl": self.url, "AttributeNames": ["All"]]
        return try await self.client.callSQS("GetQueueAttributes", request)["Attributes"] ?? [:]
    }

    /// Returns nil if the emulator does not report the depth.
    func fetchDepth() async -> Depth? {
        let key = "ApproximateNumberOfMessages"
        guard let attributes = try? await self.fetchAttributes(),
            let visible = attributes.count(key), let inFlight = attributes.count(key + "NotVisible")
        else { return nil }
        return Depth(
            visible: visible,
            inFlight: inFlight,
            delayed: attributes.count(key + "Delayed") ?? 0
        )
    }

    /// Receives messages, and hides them for `hiddenSeconds`.
    func receive(atMost count: Int, waitSeconds: Int, hiddenSeconds: Int) async -> [JSONValue] {
        let request: JSONValue = [
            "QueueUrl": self.url, "MaxNumberOfMessages": .integer(min(count, Self.requestSizeMax)),
            "WaitTimeSeconds": .integer(waitSeconds), "AttributeNames": ["All"],
            "MessageAttributeNames": ["All"], "VisibilityTimeout": .integer(hiddenSeconds),
        ]
        let timeout = EmulatorClient.patientTimeout
        let response = try? await self.client.callSQS("ReceiveMessage", request, timeout: timeout)
        return response?.arrayMember("Messages") ?? []
    }

    func delete(_ messages: [JSONValue]) async {
        await self.apply("DeleteMessageBatch", to: messages, members: [:])
    }

    func hide(_ messages: [JSONValue], forSeconds seconds: Int) async {
        let members: JSONValue = ["VisibilityTimeout": .integer(seconds)]
        await self.apply("ChangeMessageVisibilityBatch", to: messages, members: members)
    }

    /// A message for which the request fails stays in the queue, where the drain finds it.
    private func apply(_ action: String, to messages: [JSONValue], members: JSONValue) async {
        for start in stride(from: 0, to: messages.count, by: Self.requestSizeMax) {
            let entries = messages[start...].prefix(Self.requestSizeMax).enumerated().map {
                members.addingMembers([
                    "Id": .string("m\($0)"), "ReceiptHandle": $1["ReceiptHandle"] ?? "",
                ])
            }
            _ = try? await self.client.callSQS(
                action,
                ["QueueUrl": self.url, "Entries": .array(entries)],
                timeout: EmulatorClient.patientTimeout
            )
        }
    }

    /// Returns whether the queue accepted the message.
    func send(_ body: JSONValue) async -> Bool {
        let request: JSONValue = ["QueueUrl": self.url, "MessageBody": .string(body.compactText)]
        let timeout = EmulatorClient.patientTimeout
        return (try? await self.client.callSQS("SendMessage", request, timeout: timeout)) != nil
    }
}

extension JSONValue {
    /// Returns a member that is a whole number, which SQS usually sends as a string.
    func count(_ name: String) -> Int? {
        (self[name]?.string ?? self[name]?.numberText).flatMap { Int32($0) }.map(Int.init)
    }
}
