public import CommandKit
import EventLoop
import HTTP
import JSON
import Services
import Topology
import UserText

/// Creates the templates' secrets and SSM parameters in the emulators that provide them.
///
/// They exist before the functions start, which may read them. They are absent during
/// `after-start`, which may create them too and would fail if they existed.
@MainLoop public final class StoredValueCreator {
    private let services: [FunctionService]
    private let application: RunningApplication
    private let client: HTTPClient
    /// The values that Atoll has created, by region and reference.
    private var created: [String: [String: StoredValue]] = [:]

    /// A sentence for each rejected request; the run goes on, because the value may be unused.
    private(set) var rejections: Set<String> = []

    init(_ services: [FunctionService], of application: RunningApplication, on loop: EventLoop) {
        self.services = services
        self.application = application
        self.client = HTTPClient(loop)
    }

    private func values(in region: String) -> [StoredValue] {
        FunctionService.storedValues(of: self.services, in: region)
    }

    /// Adds the values of a region's dynamic references to the addresses of its resources.
    func addingValues(in region: String, to addresses: [String: String]) -> [String: String] {
        var addresses = addresses
        for stored in self.values(in: region) { addresses[stored.reference] = stored.value }
        for (reference, stored) in self.created[region] ?? [:] {
            addresses[reference] = stored.value
        }
        return addresses
    }

    /// Creates a stack's values with their replicas, and the replicas of other regions' secrets.
    ///
    /// Returns the stack's values that no emulator provides, as noun phrases.
    func create(_ stack: FunctionStack, in region: String) async throws(ClusterError) -> [String] {
        for stored in stack.storedValues {
            for place in [region] + stored.replicaRegions {
                try await self.create(stored, in: place)
            }
        }
        for stored in self.values(in: region) where stored.replicaRegions.contains(region) {
            try await self.create(stored, in: region)
        }
        return stack.storedValues.filter { self.port(of: $0.store, in: region) == nil }.map {
            "the \($0.store == .ssm ? "parameter" : "secret") \($0.name)"
        }
    }

    /// Deletes the values that Atoll has created.
    public func withdraw() async throws(ClusterError) {
        for (region, values) in self.created {
            for stored in values.values {
                let name = JSONValue.string(stored.name)
                let (action, body): (String, JSONValue) =
                    stored.store == .ssm
                    ? ("DeleteParameter", ["Name": name])
                    : ("DeleteSecret", ["SecretId": name, "ForceDeleteWithoutRecovery": true])
                try await self.send(action, body, about: stored, in: region)
            }
        }
    }

    /// Creates the withdrawn values that are still missing.
    public func restore() async throws(ClusterError) {
        let withdrawn = self.created
        self.created = [:]
        for (region, values) in withdrawn {
            for stored in values.values { try await self.create(stored, in: region) }
        }
    }

    private func create(_ stored: StoredValue, in region: String) async throws(ClusterError) {
        guard self.created[region]?[stored.reference] == nil else { return }
        var body: JSONValue = ["Name": .string(stored.name)]
        let value = stored.value.map(JSONValue.string)
        if stored.store == .ssm {
            body["Value"] = value
            body["Type"] = stored.isList ? "StringList" : "String"
        } else {
            body["SecretString"] = value
        }
        let action = stored.store == .ssm ? "PutParameter" : "CreateSecret"
        guard try await self.send(action, body, about: stored, in: region) else { return }
        self.created[region, default: [:]][stored.reference] = stored
    }

    private func port(of store: StoredValue.Store, in region: String) -> UInt16? {
        let variable = VariableText.endpointName(of: store == .ssm ? "ssm" : "secrets-manager")
        return self.application.providerVariables(in: region)[variable]
            .flatMap { LocalhostURL($0)?.port }
    }

    /// Returns false if nothing provides the store, or if the emulator rejects the request.
    @discardableResult private func send(
        _ action: String,
        _ body: JSONValue,
        about stored: StoredValue,
        in region: String
    ) async throws(ClusterError) -> Bool {
        guard let port = self.port(of: stored.store, in: region) else { return false }
        let service = stored.store.rawValue
        var request = ResourceCreator.makeRequest(to: service, in: region, port: port)
        request.setHeader(
            "X-Amz-Target",
            "\(stored.store == .ssm ? "AmazonSSM" : service).\(action)"
        )
        request.setHeader("Content-Type", "application/x-amz-json-1.1")
        let response = try? await self.client.sendSerialized(
            [(request.serialize(body: body.serialized()), port)],
            timeoutMilliseconds: 30_000,
            until: nil
        )[0].get()
        let name = TextEscaper.escapeForTerminal(stored.name)
        guard let response else {
            throw ClusterError(
                "the service that provides \(service) in \(region) did not respond to \(action) "
                    + "for \(name)",
                hint: "See its log."
            )
        }
        let error = response.json?.errorName ?? "HTTP \(response.status)"
        if response.status != 200,
            !["ResourceExistsException", "ParameterAlreadyExists"].contains(error)
        {
            self.rejections.insert(
                "The service that provides \(service) rejected \(action) for \(name) with "
                    + TextEscaper.escapeForTerminal(error, max: 200) + "; see its log."
            )
        }
        return response.status == 200
    }
}
