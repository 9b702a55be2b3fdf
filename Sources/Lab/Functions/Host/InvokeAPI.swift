import ControlAPI
import EventLoop
import HTTP
import IAMPolicy
import JSON
import Primitives

/// Serves Lambda's `Invoke` for calls between the functions of one copy.
struct InvokeAPI {
    let pools: [String: FunctionPool]
    let manifest: HostManifest
    let loop: EventLoop

    /// Returns false if the request names no function of this copy.
    func serve(_ request: IncomingRequest, _ pending: PendingResponse, from caller: FunctionPool)
        -> Bool
    {
        let parts = request.path.dropFirst(FunctionHost.invocationPrefix.count).split(
            separator: "/"
        )
        guard request.method == "POST", request.path.hasPrefix(FunctionHost.invocationPrefix),
            parts.count == 2, parts[1] == "invocations"
        else { return false }
        let written = PercentCoding.decoded(Array(parts[0].utf8)[...])
        let name = FunctionDefinition.name(in: written)
        let region = self.manifest.region
        let isLocal =
            request.header("authorization")?.contains("/\(region)/lambda/") != false
            && (!written.hasPrefix("arn:") || written.contains(":lambda:\(region):"))
        guard isLocal, let pool = self.pools.values.first(where: { $0.function.name == name })
        else {
            return false
        }
        let arn = pool.function.arn(in: region)
        if let role = caller.function.role, !Self.allows(role, toInvoke: arn) {
            let message =
                "\(role.name) is not authorized to perform: lambda:InvokeFunction on \(arn)"
            let id = caller.function.id
            caller.incidents.record(.denied, of: id, subject: message, message: message)
            pending.respond(Self.makeError(403, "AccessDeniedException", message))
            return true
        }
        switch request.header("x-amz-invocation-type") {
        case "DryRun": pending.respond(OutgoingResponse(status: 204))
        case "Event": self.enqueue(request.body, for: pool.function, pending)
        default: Self.invoke(pool, request, pending)
        }
        return true
    }

    /// Invokes a function and responds with its result; a retry names its first request's ID.
    static func invoke(_ pool: FunctionPool, _ request: IncomingRequest, _ pending: PendingResponse)
    {
        var invocation = Invocation(caller: pending) { result in
            switch result {
            case .returned(let body): pending.respond(OutgoingResponse(status: 200, body: body))
            case .throttled:
                pending.respond(Self.makeError(429, "TooManyRequestsException", "Rate Exceeded."))
            case .failed(let body):
                let headers = [("X-Amz-Function-Error", "Unhandled")]
                pending.respond(OutgoingResponse(status: 200, headers: headers, body: body))
            }
        }
        invocation.id = request.header(Invocation.idHeader) ?? invocation.id
        invocation.event = request.body.isEmpty ? Array("{}".utf8) : request.body
        pool.invoke(invocation)
    }

    /// Passes an event to the run, because Lambda's queue of events outlasts a copy.
    private func enqueue(
        _ event: [UInt8],
        for function: FunctionDefinition,
        _ pending: PendingResponse
    ) {
        let request = HTTPRequestBuilder(
            method: "POST",
            target: "/" + function.id,
            host: "localhost"
        )
        let (bytes, port) = (request.serialize(body: event), self.manifest.eventPort)
        self.loop.sendHTTPRequest(bytes, port: port, timeout: EmulatorClient.patientTimeout) {
            let status = (try? $0.get())?.status
            pending.respond(
                status == 202
                    ? OutgoingResponse(status: 202)
                    : status == 400
                        ? Self.makeError(400, "InvalidRequestContentException", "No JSON payload")
                        : Self.makeError(500, "ServiceException", "The run took no event")
            )
        }
    }

    /// A policy may name the function with any alias, since Atoll runs one version.
    private static func allows(_ role: GatewayAPI.CallerRole, toInvoke arn: String) -> Bool {
        let policies = role.policies.compactMap { text in
            try? Policy(JSONValue(parsing: Array(text.utf8)), name: role.name, kind: .identity)
        }
        let account = EmulatedAccount.id
        let principal = Principal.session("atoll", ofRole: role.name, account: account)
        let aliases = role.policies.flatMap { $0.split(separator: "\"") }
            .filter { $0.hasPrefix(arn + ":") }
        return ([arn] + aliases.map(String.init)).contains { resource in
            let action = AWSPolicies.invokeAction
            return PolicyEvaluator.authorize(
                IAMAccessRequest(action: action, resource: resource, resourceAccount: account),
                for: principal,
                PrincipalPolicies(identity: policies),
                resourcePolicy: nil,
                context: StaticRequestContext([])
            ).isAllowed
        }
    }

    private static func makeError(_ status: Int, _ type: String, _ message: String)
        -> OutgoingResponse
    {
        var response = OutgoingResponse(status, json: ["message": .string(message)])
        response.headers.append(("X-Amzn-ErrorType", type))
        return response
    }
}
