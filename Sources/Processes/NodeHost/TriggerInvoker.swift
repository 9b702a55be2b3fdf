import DynamoAPI
import EventLoop
import HTTP
import HTTPClient
import JSON
import NodeCore
import Topology

/// Invokes trigger functions, over HTTP at a local port or as commands.
final class TriggerInvoker {
    /// Lambda's maximum invocation time.
    static let timeout: UInt64 = 900_000_000_000

    private let loop: EventLoop
    /// The local Kinesis port, if the topology sets one.
    private let kinesisPort: UInt16?
    /// The topology's current settings.
    private let tables: () -> TableTopology
    private let limiter: ConcurrencyLimiter
    private let directory: String?
    /// The definitions of named functions, or nil if the node has no functions folder.
    private let files: FunctionFiles?
    private let commands: TriggerCommandRunner?
    private let onResult: (UInt64, FunctionResponse) -> Void
    /// The HTTP invocations in flight, by call ID.
    private var httpCalls: [UInt64: OneShotRequest] = [:]

    init(
        _ loop: EventLoop,
        kinesisPort: UInt16?,
        tables: @escaping () -> TableTopology,
        directory: String?,
        environment: @escaping () -> [String],
        mayBegin: @escaping (UInt64) -> Bool,
        onResult: @escaping (UInt64, FunctionResponse) -> Void
    ) {
        self.loop = loop
        self.kinesisPort = kinesisPort
        (self.tables, self.directory) = (tables, directory)
        let limiter = ConcurrencyLimiter(loop, TicketFolder(), mayBegin: mayBegin)
        let onResult = { (call: UInt64, response: FunctionResponse) in
            limiter.release(call)
            onResult(call, response)
        }
        self.limiter = limiter
        self.files = directory.map { FunctionFiles($0) }
        self.commands = self.files.map {
            // Commands find their region by the environment.
            TriggerCommandRunner(
                loop,
                $0,
                environment: environment(),
                mayBegin: mayBegin,
                onResult: onResult
            )
        }
        self.onResult = onResult
    }

    func call(_ call: FunctionCall) {
        if case .exported(let changes, let precision) = call.event {
            return self.exportToKinesis(changes, precision: precision, call: call)
        }
        if case .abandoned(let batch) = call.event,
            let destination = FailureDestination(arn: call.function)
        {
            return self.deliver(batch, to: destination, call)
        }
        guard let (function, limit) = self.concurrency(of: call.function) else {
            return self.invoke(call)
        }
        self.limiter.enqueue(call.id, of: function, limit: limit) { [unowned self] in
            self.invoke(call)
        }
    }

    /// Returns a function's identity on this host and its limit, or nil if it has no limit.
    private func concurrency(of function: String) -> (function: String, limit: Int)? {
        let reserved = self.tables().reservedConcurrency
        guard let address = try? FunctionAddress(function) else {
            // Names belong to one cluster, whereas all clusters of a host share an address.
            return reserved[function].map { ("\(self.directory ?? "")/\(function)", $0) }
        }
        let limit = reserved.filter { (try? FunctionAddress($0.key)) == address }.values.min()
        // The runtime interface emulator crashes on a second simultaneous invocation.
        guard limit != nil || address.isEmulator else { return nil }
        return ("\(address.port)\(address.path)", limit ?? 1)
    }

    private func invoke(_ call: FunctionCall) {
        let event = call.event.encoded(call.source)
        if let address = try? FunctionAddress(call.function) {
            return self.post(event, to: address, call.id)
        }
        switch self.files?.definition(of: call.function) {
        case .command(let arguments, let directory, let path):
            let invocation = TriggerCommandRunner.CommandCall(
                call: call.id,
                function: call.function,
                arguments: arguments,
                directory: directory,
                path: path,
                event: event
            )
            self.commands?.enqueue(invocation)
        case .file(let file):
            let isWritten = FunctionFiles.append(event + [0x0A], to: file)
            self.onResult(
                call.id,
                isWritten
                    ? .done(failures: [], state: nil) : .failed("\(file) cannot be written")
            )
        case nil:
            self.onResult(
                call.id,
                .failed(
                    "unknown function '\(call.function)'; \"atoll trigger add\" "
                        + "defines one, and an address needs no definition"
                )
            )
        }
    }

    /// Cancels a call whose result the core does not need.
    ///
    /// Closing a connection does not stop a function. A call that counts against a limit therefore
    /// keeps its connection and its slot until the function responds.
    func cancel(_ call: UInt64) {
        self.commands?.cancel(call)
        let query = self.httpCalls.removeValue(forKey: call)
        guard query == nil || !self.limiter.isRunning(call) else { return }
        query?.cancel()
        self.limiter.release(call)
    }

    /// Ends the node's commands and its queued calls.
    func close() {
        self.limiter.close()
        self.commands?.close()
    }

    // MARK: Failure destinations

    private func deliver(
        _ batch: AbandonedBatch,
        to destination: FailureDestination,
        _ call: FunctionCall
    ) {
        let failed = { [files] (cause: String) -> FunctionResponse in
            let file = files?.save(undelivered: call.event.encoded(call.source))
            return .failed(cause + (file.map { "; the record is in \($0)" } ?? ""))
        }
        guard let port = destination.port(in: self.tables()) else {
            return self.onResult(call.id, failed(destination.missingPort))
        }
        let request = destination.request(batch, from: call.source, host: "localhost:\(port)")
        self.sendRequest(port: port, request: request, id: call.id, failed: failed) { response in
            if (200..<300).contains(response.status) { return .done(failures: [], state: nil) }
            let text = String(decoding: response.body.prefix(300), as: UTF8.self)
            return failed("\(call.function) returned HTTP \(response.status): \(text)")
        }
    }

    // MARK: Addresses

    private func post(_ event: [UInt8], to address: FunctionAddress, _ id: UInt64) {
        var request = HTTPRequestBuilder(
            method: "POST",
            target: address.path,
            host: "localhost:\(address.port)"
        )
        request.setHeader("Content-Type", "application/json")
        request.setHeader("Connection", "close")
        self.sendRequest(port: address.port, request: request.bytes(body: event), id: id) { FunctionResponse($0) }
    }

    private func exportToKinesis(
        _ changes: [StreamedChange],
        precision: KinesisDestination.Precision,
        call: FunctionCall
    ) {
        guard let port = self.kinesisPort else {
            return self.onResult(call.id, .failed("the topology no longer sets 'kinesis'"))
        }
        let request = KinesisRecords.request(
            changes,
            precision,
            from: call.source,
            to: call.function,
            host: "localhost:\(port)"
        )
        func logged(_ response: FunctionResponse) -> FunctionResponse {
            if case .rejected(let reason) = response, changes.count == 1 {
                let what = "a change of \(changes[0].size) bytes in table \(call.source.table)"
                log("skipped \(what) for Kinesis: \(reason.debugDescription)")
            }
            return response
        }
        guard let request else { return self.onResult(call.id, logged(KinesisRecords.tooLarge)) }
        self.sendRequest(port: port, request: request, id: call.id) {
            logged(KinesisRecords.parseResponse(status: $0.status, body: Array($0.body), for: changes))
        }
    }

    private func sendRequest(
        port: UInt16,
        request: [UInt8],
        id: UInt64,
        failed: @escaping (String) -> FunctionResponse = { .failed($0) },
        _ read: @escaping (ReceivedResponse) -> FunctionResponse
    ) {
        self.httpCalls[id] = self.loop.exchange(
            request,
            port: port,
            timeout: Self.timeout,
            readsUntilClose: true
        ) { [unowned self] result in
            // A canceled call reports nothing: its response may be truncated.
            guard self.httpCalls.removeValue(forKey: id) != nil else {
                return self.limiter.release(id)
            }
            switch result {
            case .success(let response): self.onResult(id, read(response))
            case .failure(let failure): self.onResult(id, failed(Self.text(of: failure, port)))
            }
        }
    }

    private static func text(of failure: HTTPFailure, _ port: UInt16) -> String {
        switch failure {
        case .refused, .otherKey, .failed: "connection refused on port \(port)"
        case .timedOut: "no response within 15 minutes"
        case .closed: "the connection closed before the response"
        case .malformed: "the response is not HTTP"
        }
    }
}

extension FailureDestination {
    /// Returns the local port of its service, if the topology names one.
    func port(in tables: TableTopology) -> UInt16? {
        switch self.service {
        case .sqs: tables.sqsPort
        case .sns: tables.snsPort
        case .s3: tables.s3Port
        }
    }

    /// The error message for a topology that has no port for this destination.
    var missingPort: String {
        "the topology needs an endpoint such as '\(self.service.rawValue): http://localhost:4566'"
    }
}

extension FunctionResponse {
    fileprivate init(_ response: ReceivedResponse) {
        let headers = String(decoding: response.headers, as: UTF8.self).lowercased()
        let body = Array(response.body)
        guard (200..<300).contains(response.status), !headers.contains("x-amz-function-error:")
        else {
            let text = String(decoding: body.prefix(500), as: UTF8.self)
            self = .failed("HTTP \(response.status): \(text)")
            return
        }
        self.init(returned: body)
    }
}
