import CommandKit
import ControlAPI
import EventLoop
import HTTP
import JSON
import LabKit
import OperatingSystem
import Primitives
import UserText

/// The triggers through which a cluster's streams invoke a run's functions.
///
/// A trigger calls a port of the run, which forwards each batch until the copy takes it. As on
/// AWS, a batch therefore uses up no retries while its function cannot be invoked.
@MainLoop final class StreamSubscriptions {
    /// The end of the path of each trigger's address, which marks the trigger as a run's.
    private static let addressSuffix = "/invocations/atoll-run"
    /// The path at which a trigger reports the batches that it discards.
    private static let failurePath = FunctionHost.invocationPrefix + "on-failure"
    private static let retryDelay: Nanoseconds = .milliseconds(100)

    private let cluster: TestClusterHandle
    private var servers: [RequestServer] = []
    private var mappings: [(id: String, region: String)] = []
    private var loop: EventLoop { self.cluster.loop }
    private var api: EventSourceMappingClient { EventSourceMappingClient(self.cluster) }

    init(_ cluster: TestClusterHandle) { self.cluster = cluster }

    /// Creates a trigger; returns false if the region has no such table.
    func subscribe(_ source: StreamEventSource, through connector: MessageConnector)
        async throws(ClusterError) -> Bool
    {
        let (region, copyPort) = (connector.creator.region, connector.invocationPort)
        let port = self.api.gatewayPort(of: region)
        if self.servers.isEmpty, !self.cluster.isOwn { await self.deleteAbandonedTriggers() }
        let subject = "the stream event of \(source.function) in \(region)"
        let request = DynamoDBRequest(
            "DescribeTable",
            ["TableName": .string(source.table)],
            port: port
        )
        let table = try? await DynamoDBClient(HTTPClient(self.loop)).send(request).get().json
        if table?.errorName == "ResourceNotFoundException" { return false }
        guard let arn = table?["Table"]?["LatestStreamArn"] else {
            throw ClusterError(
                "cannot create \(subject): \(source.table) has no stream",
                hint: "Give the table a StreamSpecification."
            )
        }
        let server: RequestServer
        do throws(LoopError) {
            server = try RequestServer(on: self.loop) { [weak self] request, pending in
                guard request.path == Self.failurePath, let destination = source.onFailure else {
                    self?.forward(request, pending, to: copyPort)
                    return
                }
                let record = (try? JSONValue(parsing: request.body)) ?? .null
                MainLoop.startTask {
                    let isSent = await connector.send(record, to: destination)
                    pending.respond(OutgoingResponse(status: isSent ? 200 : 502))
                }
            }
        } catch {
            throw ClusterError(error)
        }
        self.servers.append(server)
        var body = source.settings
        body["EventSourceArn"] = arn
        body["FunctionName"] = .string(
            "http://localhost:\(server.port)\(FunctionHost.invocationPrefix)"
                + "\(source.function)\(Self.addressSuffix)"
        )
        if source.onFailure != nil {
            let address = "http://localhost:\(server.port)\(Self.failurePath)"
            body["DestinationConfig"] = ["OnFailure": ["Destination": .string(address)]]
        }
        let response = await self.api.call("POST", body: body, in: region)
        guard let id = response?["UUID"]?.string else {
            let reason = response?.errorMessage ?? "the region did not respond"
            throw ClusterError(
                "cannot create \(subject): \(TextEscaper.escapeForTerminal(reason, max: 500))",
                hint: "Check the event's settings in the template."
            )
        }
        self.mappings.append((id, region))
        return true
    }

    /// Closes the ports, and deletes the triggers if the cluster outlives the run.
    func stop(deletesTriggers: Bool) async {
        for (id, region) in self.mappings where deletesTriggers {
            _ = await self.api.call("DELETE", id: id, in: region)
        }
        for server in self.servers { server.close() }
        self.mappings = []
        self.servers = []
    }

    /// Deletes the triggers that a killed run has left in a running cluster.
    private func deleteAbandonedTriggers() async {
        for region in self.cluster.state.regions {
            let list = await self.api.call("GET", in: region.name)
            for mapping in list?.arrayMember("EventSourceMappings") ?? [] {
                guard let address = mapping["FunctionArn"]?.string,
                    address.hasSuffix(Self.addressSuffix),
                    let url = LocalhostURL(address), !hasListener(port: url.port),
                    let id = mapping["UUID"]?.string
                else { continue }
                _ = await self.api.call("DELETE", id: id, in: region.name)
            }
        }
    }

    private func forward(_ request: IncomingRequest, _ pending: PendingResponse, to port: UInt16) {
        guard pending.isAwaited else { return }
        let bytes = HTTPRequestBuilder(
            method: request.method,
            target: request.path,
            host: "localhost"
        )
        .serialize(body: request.body)
        let timeout = EmulatorClient.patientTimeout
        self.loop.sendHTTPRequest(bytes, port: port, timeout: timeout) { [weak self] result in
            guard let response = try? result.get(), response.status != 429 else {
                self?.loop.startTimer(afterNanoseconds: Self.retryDelay) {
                    self?.forward(request, pending, to: port)
                }
                return
            }
            var forwarded = OutgoingResponse(status: response.status, body: Array(response.body))
            if response.isFunctionError {
                forwarded.headers = [("X-Amz-Function-Error", "Unhandled")]
            }
            pending.respond(forwarded)
        }
    }
}
