import CommandKit
import EventLoop
import HTTP
import JSON
import Primitives
import Topology

/// Calls SQS, SNS and EventBridge in one region's emulator.
@MainLoop struct EmulatorClient {
    struct Failure: Error {
        /// The emulator's text, which is not escaped.
        var reason: String
    }

    /// A request that changes a queue outlasts any freeze, because the thaw would still execute it.
    nonisolated static let patientTimeout: Nanoseconds = .seconds(86_400)

    let region: String
    let port: UInt16
    let loop: EventLoop

    @discardableResult func callSQS(
        _ action: String,
        _ body: JSONValue,
        timeout: Nanoseconds = .seconds(30)
    ) async throws(Failure) -> JSONValue {
        let headers = [
            "X-Amz-Target": "AmazonSQS." + action, "Content-Type": "application/x-amz-json-1.0",
        ]
        return try await self.send(body.serialized(), to: "sqs", headers: headers, timeout: timeout)
    }

    @discardableResult private func callEventBridge(
        _ action: String,
        _ body: JSONValue,
        timeout: Nanoseconds = .seconds(30)
    ) async throws(Failure) -> JSONValue {
        let headers = [
            "X-Amz-Target": "AWSEvents." + action, "Content-Type": "application/x-amz-json-1.1",
        ]
        let bytes = body.serialized()
        return try await self.send(bytes, to: "events", headers: headers, timeout: timeout)
    }

    /// Calls SNS, whose attributes are numbered entries of the form.
    func callSNS(
        _ action: String,
        _ parameters: [String: String],
        attributes: [String: String] = [:],
        timeout: Nanoseconds = .seconds(30)
    ) async throws(Failure) {
        let body = Self.encodeSNSCall(action, parameters, attributes: attributes)
        let headers = ["Content-Type": "application/x-www-form-urlencoded"]
        _ = try await self.send(Array(body.utf8), to: "sns", headers: headers, timeout: timeout)
    }

    static func encodeSNSCall(
        _ action: String,
        _ parameters: [String: String],
        attributes: [String: String]
    ) -> String {
        var form = parameters.merging(["Action": action, "Version": "2010-03-31"]) { $1 }
        for (index, attribute) in attributes.enumerated() {
            form["Attributes.entry.\(index + 1).key"] = attribute.key
            form["Attributes.entry.\(index + 1).value"] = attribute.value
        }
        return form.map { "\($0)=\(PercentCoding.encoded($1))" }.joined(separator: "&")
    }

    func publish(_ message: JSONValue, toTopic arn: String) async throws(Failure) {
        let parameters = ["TopicArn": arn, "Message": message.compactText]
        try await self.callSNS("Publish", parameters, timeout: Self.patientTimeout)
    }

    /// Sends an event whose source is Lambda.
    func putEvent(_ detail: JSONValue, ofType type: String, onBus bus: String) async throws(Failure)
    {
        let entry: JSONValue = [
            "Source": "lambda", "DetailType": .string(type), "EventBusName": .string(bus),
            "Detail": .string(detail.compactText),
        ]
        let request: JSONValue = ["Entries": [entry]]
        let response =
            try await self.callEventBridge("PutEvents", request, timeout: Self.patientTimeout)
        guard response.count("FailedEntryCount") ?? 0 == 0 else {
            throw Failure(reason: "the bus rejected the event")
        }
    }

    private func send(
        _ body: [UInt8],
        to service: String,
        headers: [String: String],
        timeout: Nanoseconds = .seconds(30)
    ) async throws(Failure) -> JSONValue {
        var request = ResourceCreator.makeRequest(to: service, in: self.region, port: self.port)
        for (name, value) in headers { request.setHeader(name, value) }
        let result = await HTTPClient(self.loop).sendSerialized(
            [(request.serialize(body: body), self.port)],
            timeoutMilliseconds: timeout / 1_000_000,
            until: nil
        )[0]
        guard let response = try? result.get() else {
            throw Failure(reason: "the emulator did not respond")
        }
        guard response.status == 200 else {
            let text = String(decoding: response.body, as: UTF8.self)
            let message = text.firstRange(of: "<Message>").map {
                String(text[$0.upperBound...].prefix { $0 != "<" })
            }
            throw Failure(
                reason: response.json?.errorMessage ?? message ?? "HTTP \(response.status)"
            )
        }
        return response.json ?? [:]
    }

    /// Whether a rule of the route's bus already sends to a queue.
    ///
    /// Subscriptions need no such check, because SNS keeps only one for each endpoint.
    func hasRule(like route: MessageRoute, toQueue queue: String) async -> Bool {
        guard case .bus(let bus, _, _) = route,
            let arn = try? await EmulatedQueue(queue, in: self).arn
        else { return false }
        // The functions' variables name the queue with Atoll's account, which moto accepts too.
        for arn in Set([arn, "arn:aws:sqs:\(self.region):\(EmulatedAccount.id):\(queue)"]) {
            let response = try? await self.callEventBridge(
                "ListRuleNamesByTarget",
                ["TargetArn": .string(arn), "EventBusName": .string(bus)]
            )
            if response?.arrayMember("RuleNames").isEmpty == false { return true }
        }
        return false
    }

    /// Makes the emulator send a route's messages to a queue; `name` must be unique.
    func connect(
        _ route: MessageRoute,
        toQueue queue: String,
        as name: String,
        transformer: EventTransformer? = nil
    )
        async throws(Failure)
    {
        let arn = try await EmulatedQueue(queue, in: self).arn
        let account = arn.split(separator: ":").dropLast().last ?? ""
        switch route {
        case .topic(let topic, let attributes):
            let topicARN = "arn:aws:sns:\(self.region):\(account):\(topic)"
            let parameters = ["Protocol": "sqs", "Endpoint": arn, "TopicArn": topicARN]
            try await self.callSNS("Subscribe", parameters, attributes: attributes)
        case .bus(let bus, let pattern, let members):
            let target = members.addingMembers([
                "Id": "1", "Arn": .string(arn),
                "InputTransformer": transformer?.json ?? self.wholeEvent,
            ])
            let (bus, name) = (JSONValue.string(bus), JSONValue.string(name))
            try await self.callEventBridge(
                "PutRule",
                ["Name": name, "EventBusName": bus, "EventPattern": .string(pattern.compactText)]
            )
            try await self.callEventBridge(
                "PutTargets",
                ["Rule": name, "EventBusName": bus, "Targets": [target]]
            )
        }
    }

    /// A transformer that yields EventBridge's envelope, from which moto would omit the account.
    private var wholeEvent: JSONValue {
        let fields = ["id", "detail-type", "source", "time", "resources", "detail"]
        let template = """
            {"version": "0", "id": "<id>", "detail-type": "<detail-type>", "source": "<source>", \
            "account": "\(EmulatedAccount.id)", "time": "<time>", "region": "\(self.region)", \
            "resources": <resources>, "detail": <detail>}
            """
        return [
            "InputPathsMap": .object(fields.map { .init($0, .string("$." + $0)) }),
            "InputTemplate": .string(template),
        ]
    }
}
