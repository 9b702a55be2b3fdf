import CommandKit
import EventLoop
import JSON
import OperatingSystem
import Primitives
import Redaction
import UserText

/// The description of one copy that a run passes to its ``FunctionHost``.
struct HostManifest: Codable, Sendable {
    /// No file holds the manifest, because the functions' variables may be secret.
    static let payload = EnvironmentPayload<HostManifest>(prefix: "ATOLL_MANIFEST")

    var region: String
    var port: UInt16
    /// The port on which the copy receives stream events.
    var invocationPort: UInt16
    /// The port on which the run receives the copy's asynchronous invocations.
    var eventPort: UInt16
    /// The most processes of one function.
    var concurrency: Int
    var functions: [FunctionDefinition]
    var routes: [HTTPRoute]
    /// The variables of the copy that its functions do not inherit.
    var removedVariables: [String]
}

/// The process that stands for API Gateway and Lambda in one copy of a service.
///
/// It initializes every function before it listens. In a copy's first start, a function that fails
/// to initialize ends the copy. After a fault, or if it is optional, it only fails its invocations.
public final class FunctionHost {
    /// The first argument of the internal command line; the copy's folder follows.
    public static let command = "function-host"
    static let invocationPrefix = "/2015-03-31/functions/"
    /// The number of functions that initialize at the same time.
    private static let warmUpWidth = 2
    /// The `User-Agent` of the router's health checks.
    private static let healthCheckAgent = "atoll-health-check"

    private let manifest: HostManifest
    private let routes: RouteTable
    private let incidents: IncidentLog
    private let loop: EventLoop
    /// The file that exists once the copy has started successfully.
    private let startedPath: String
    private var pools: [String: FunctionPool] = [:]
    private var coldPools: [FunctionPool] = []
    private var warmingCount = 0
    private var servers: [RequestServer] = []

    public static func run(_ arguments: [String]) -> Int32 {
        guard arguments.count == 1, let manifest = HostManifest.payload.take(),
            let loop = try? EventLoop()
        else {
            self.log("cannot read the copy's manifest; run the experiment again")
            return ExitCode.failed
        }
        raiseFileDescriptorLimit()
        let host = FunctionHost(manifest, folder: arguments[0], on: loop)
        do throws(LoopError) {
            // A fault that freezes the whole copy may overtake a function's own freeze or thaw.
            try loop.onSignal(SIGCONT) { for pool in host.pools.values { pool.applyFreezes() } }
        } catch {
            host.exit(because: error.description)
        }
        host.warmUpOrListen()
        withExtendedLifetime(host) { loop.run() }
        return ExitCode.failed
    }

    /// Writes a line to the copy's log, between the output of its functions.
    static func log(_ line: String) {
        let text = "atoll: " + TextEscaper.escapeForTerminal(line, max: 2_000) + "\n"
        _ = Files.write(Array(text.utf8), to: STDOUT_FILENO)
    }

    private init(_ manifest: HostManifest, folder: String, on loop: EventLoop) {
        self.manifest = manifest
        self.routes = RouteTable(manifest.routes)
        self.incidents = IncidentLog(in: folder)
        self.loop = loop
        self.startedPath = folder + "/started"
        for function in manifest.functions {
            let pool = FunctionPool(function, of: manifest, incidents: self.incidents, on: loop)
            self.pools[function.id] = pool
            if !function.startsOnDemand { self.coldPools.append(pool) }
        }
        let api = InvokeAPI(pools: self.pools, manifest: manifest, loop: loop)
        for pool in self.pools.values { pool.invokeAPI = api }
    }

    private func exit(because reason: String) -> Never {
        for pool in self.pools.values { pool.kill() }
        Self.log(reason)
        OperatingSystem.exit(ExitCode.failed)
    }

    private func warmUpOrListen() {
        let isRestart = Files.exists(self.startedPath)
        while self.warmingCount < Self.warmUpWidth, !self.coldPools.isEmpty {
            let pool = self.coldPools.removeFirst()
            self.warmingCount += 1
            Self.log("starting \(pool.function.id)")
            let mayFail = isRestart || pool.function.isOptional
            pool.warmUp(hasTimeout: mayFail) { error in
                if let error, !mayFail {
                    self.exit(because: "the function \(pool.function.id) did not start: \(error)")
                }
                self.warmingCount -= 1
                self.warmUpOrListen()
            }
        }
        guard self.warmingCount == 0 else { return }
        do throws(LoopError) {
            self.servers = [
                try RequestServer(
                    on: self.loop,
                    port: self.manifest.invocationPort,
                    self.handleInvocation
                ),
                try RequestServer(
                    on: self.loop,
                    port: self.manifest.port,
                    isApplicationPort: true,
                    self.handleCall
                ),
            ]
        } catch {
            self.exit(because: error.description)
        }
        try? Files.write([], to: self.startedPath)
    }

    /// Serves a customer's request, as API Gateway does.
    private func handleCall(_ request: IncomingRequest, _ pending: PendingResponse) {
        guard let match = self.routes.match(method: request.method, path: request.path) else {
            if let key = self.routes.routeMissedBySlash(of: request)?.key {
                let message = "\(request.path) does not match \(key)"
                self.incidents.record(.trailingSlash, of: "API", subject: key, message: message)
            }
            return pending.respond(
                (self.routes.hasRESTRoute ? HTTPRoute.API.rest : .http).unknownRoute
            )
        }
        let route = match.route
        guard let pool = route.function.flatMap({ self.pools[$0] }) else {
            let message = "Atoll does not run the integration of \(route.key)"
            self.incidents.record(.omittedRoute, of: "API", subject: route.key, message: message)
            return pending.respond(OutgoingResponse(501, json: ["message": .string(message)]))
        }
        if route.authorizer == nil, request.claims != nil {
            let message = "\(route.key) has no authorizer for the claims"
            self.incidents.record(.unusedClaims, of: "API", subject: route.key, message: message)
        }
        guard let request = route.api == .rest ? request.decompressed : request else {
            let message: JSONValue = "The body does not match its Content-Encoding, or is too large"
            return pending.respond(OutgoingResponse(400, json: ["message": message]))
        }
        let timer = self.loop.startTimer(afterNanoseconds: route.timeout ?? route.api.timeout) {
            pending.respond(route.api.integrationTimeout)
        }
        let accept = request.header("accept")
        let isHealthCheck = request.header("user-agent") == Self.healthCheckAgent
        let delay = Invocation.Delay()
        var invocation = Invocation(isHealthCheck: isHealthCheck, delay: delay, caller: pending) {
            timer.cancel()
            let response = self.makeResponse($0, of: route, accept: accept)
            if isHealthCheck, response.status < 400, let closedAt = pending.closedAt,
                self.loop.now < closedAt + delay.total
            {
                pool.recordLateHealthCheck()
            }
            pending.respond(response)
        }
        let time = WallTime(nanoseconds: LocalTimeFormat.now)
        invocation.event =
            ProxyEvent(request: request, match: match, requestID: invocation.id, time: time).json
            .serialized()
        guard invocation.event.count <= FunctionProcess.payloadBytesMax else {
            timer.cancel()
            return pending.respond(OutgoingResponse(413, json: ["message": "Request Too Long"]))
        }
        pool.invoke(invocation)
    }

    private func makeResponse(_ result: Invocation.Result, of route: HTTPRoute, accept: String?)
        -> OutgoingResponse
    {
        switch result {
        case .throttled: return route.api.throttled
        case .failed: return route.api.functionError
        case .returned(let bytes):
            do { return try ProxyResponse.convert(bytes, of: route, accept: accept) } catch {
                self.incidents.record(
                    .malformedResponse,
                    of: route.function ?? "",
                    subject: error.reason,
                    message: "malformed response: \(error.reason)"
                )
                return route.api.functionError
            }
        }
    }

    /// Serves a trigger's request, in the format that triggers use for a function's address.
    private func handleInvocation(_ request: IncomingRequest, _ pending: PendingResponse) {
        let id = request.path.dropFirst(Self.invocationPrefix.count).prefix { $0 != "/" }
        guard request.method == "POST", let pool = self.pools[String(id)] else {
            return pending.respond(OutgoingResponse(status: 404))
        }
        InvokeAPI.invoke(pool, request, pending)
    }
}
