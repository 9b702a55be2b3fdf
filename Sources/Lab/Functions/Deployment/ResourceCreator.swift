import CommandKit
import EventLoop
import HTTP
import JSON
import Primitives
import Services
import Topology
import UserText

/// Creates a template's queues, topics, buckets and buses in the emulators that provide them.
@MainLoop struct ResourceCreator {
    let region: String
    /// The variables that name the emulators' endpoints.
    let providers: [String: String]
    let loop: EventLoop
    private var client: HTTPClient { HTTPClient(self.loop) }

    private static let redriveKey = "RedrivePolicy"

    func isProvided(_ resource: ProvidedResource) -> Bool { self.port(of: resource.service) != nil }

    func port(of service: ProvidedResource.Service) -> UInt16? {
        self.providers[VariableText.endpointName(of: service.rawValue)]
            .flatMap { LocalhostURL($0)?.port }
    }

    /// Returns the URLs of the queues and the ARNs of the topics, by the resources' keys.
    func create(_ resources: [ProvidedResource]) async throws(ClusterError) -> [String: String] {
        var addresses: [String: String] = [:]
        for resource in resources {
            guard let port = self.port(of: resource.service) else { continue }
            let request = self.makeRequest(for: resource, port: port)
            let result = await self.client.sendSerialized(
                [(request, port)],
                timeoutMilliseconds: 30_000,
                until: nil
            )[0]
            let response = try? result.get()
            let text = String(decoding: response?.body ?? [], as: UTF8.self)
            // Another service's template may have created a bucket or a bus.
            let exists =
                response?.status == 409
                || response?.json?.errorName == "ResourceAlreadyExistsException"
            guard let response, response.status == 200 || exists else {
                throw ClusterError(
                    "the service that provides \(resource.service.rawValue) in \(self.region) "
                        + "did not create \(TextEscaper.escapeForTerminal(resource.name))",
                    hint: response.map {
                        "HTTP \($0.status): " + TextEscaper.escapeForTerminal(text, max: 500)
                    }
                        ?? "It did not respond; see its log."
                )
            }
            let topic = text.firstRange(of: "<TopicArn>").map {
                text[$0.upperBound...].prefix { $0 != "<" }
            }
            addresses[resource.key] = response.json?["QueueUrl"]?.string ?? topic.map(String.init)
            var attributes = resource.attributes
            attributes[Self.redriveKey] = nil
            guard resource.service == .sqs,
                let reason = await self.setAttributes(attributes, ofQueue: resource.name)
            else { continue }
            throw ClusterError(
                "the service that provides sqs in \(self.region) did not accept the attributes of "
                    + TextEscaper.escapeForTerminal(resource.name),
                hint: TextEscaper.escapeForTerminal(reason, max: 500)
            )
        }
        return addresses
    }

    /// Connects queues to their dead-letter queues, and returns those for which that failed.
    func setRedrivePolicies(of resources: [ProvidedResource]) async -> [ProvidedResource] {
        var failed: [ProvidedResource] = []
        for queue in resources {
            let policy = queue.attributes.filter { $0.key == Self.redriveKey }
            if await self.setAttributes(policy, ofQueue: queue.name) != nil { failed.append(queue) }
        }
        return failed
    }

    /// Returns the emulator's reason if it rejects the attributes.
    private func setAttributes(_ attributes: [String: String], ofQueue name: String) async
        -> String?
    {
        guard !attributes.isEmpty, let port = self.port(of: .sqs) else { return nil }
        let client = EmulatorClient(region: self.region, port: port, loop: self.loop)
        do { _ = try await EmulatedQueue(name, attributes: attributes, in: client) } catch {
            return error.reason
        }
        return nil
    }

    /// Returns whether each of the queues holds messages, by its URL; omits those without a reply.
    func findMessages(inQueues urls: [String]) async -> [String: Bool] {
        guard let port = self.port(of: .sqs) else { return [:] }
        let counts = ["", "NotVisible", "Delayed"].map { "ApproximateNumberOfMessages" + $0 }
        let requests = urls.map { url in
            var request = self.makeRequest(to: .sqs, port: port)
            request.setHeader("X-Amz-Target", "AmazonSQS.GetQueueAttributes")
            request.setHeader("Content-Type", "application/x-amz-json-1.0")
            let body: JSONValue = ["QueueUrl": .string(url), "AttributeNames": ["All"]]
            return (request.serialize(body: body.serialized()), port)
        }
        let results =
            await self.client.sendSerialized(requests, timeoutMilliseconds: 5_000, until: nil)
        var found: [String: Bool] = [:]
        for (url, result) in zip(urls, results) {
            let attributes = (try? result.get())?.json?["Attributes"]
            let numbers = counts.compactMap { attributes?[$0]?.string.flatMap { Int($0) } }
            if !numbers.isEmpty { found[url] = numbers.contains { $0 > 0 } }
        }
        return found
    }

    private func makeRequest(to service: ProvidedResource.Service, port: UInt16)
        -> HTTPRequestBuilder
    {
        Self.makeRequest(to: service.signingName, in: self.region, port: port)
    }

    static func makeRequest(to signingName: String, in region: String, port: UInt16)
        -> HTTPRequestBuilder
    {
        var request = HTTPRequestBuilder(method: "POST", target: "/", host: "127.0.0.1:\(port)")
        // Emulators take the service and the region from a signature, which they do not check.
        request.setHeader(
            "Authorization",
            "AWS4-HMAC-SHA256 Credential=local/20200101/\(region)/\(signingName)"
                + "/aws4_request, SignedHeaders=host, Signature=0"
        )
        return request
    }

    private func makeRequest(for resource: ProvidedResource, port: UInt16) -> [UInt8] {
        var request = self.makeRequest(to: resource.service, port: port)
        let isFIFO = resource.name.hasSuffix(".fifo")
        let name = PercentCoding.encoded(resource.name)
        var body = ""
        switch resource.service {
        case .sqs:
            request.setHeader("X-Amz-Target", "AmazonSQS.CreateQueue")
            request.setHeader("Content-Type", "application/x-amz-json-1.0")
            var json: JSONValue = ["QueueName": .string(resource.name)]
            // With any other attribute, the request would fail for a queue that exists.
            if isFIFO { json["Attributes"] = ["FifoQueue": "true"] }
            return request.serialize(body: json.serialized())
        case .eventbridge:
            request.setHeader("X-Amz-Target", "AWSEvents.CreateEventBus")
            request.setHeader("Content-Type", "application/x-amz-json-1.1")
            let json: JSONValue = ["Name": .string(resource.name)]
            return request.serialize(body: json.serialized())
        case .sns:
            request.setHeader("Content-Type", "application/x-www-form-urlencoded")
            var attributes = resource.attributes
            attributes["FifoTopic"] = isFIFO ? "true" : nil
            let parameters = ["Name": resource.name]
            body = EmulatorClient.encodeSNSCall("CreateTopic", parameters, attributes: attributes)
        case .s3:
            request.method = "PUT"
            request.target = "/" + name
            request.setHeader("Content-Type", "application/xml")
            guard self.region != "us-east-1" else { break }
            body =
                "<CreateBucketConfiguration><LocationConstraint>\(self.region)</LocationConstraint>"
                + "</CreateBucketConfiguration>"
        }
        return request.serialize(body: Array(body.utf8))
    }
}
