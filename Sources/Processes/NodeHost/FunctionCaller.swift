import DynamoAPI
import EventLoop
import HTTP
import HTTPClient
import JSON
import NodeCore
import Topology

/// Calls the functions of triggers: at a port of this machine, or as a command.
final class FunctionCaller {
    /// Lambda lets no call last longer.
    static let patience: UInt64 = 900_000_000_000

    private let loop: EventLoop
    /// Where Kinesis is, if there is one.
    private let kinesis: UInt16?
    /// Nil where no names are defined.
    private let files: FunctionFiles?
    private let commands: FunctionCommands?
    private let answered: (UInt64, FunctionAnswer) -> Void
    /// Calls of addresses that are under way.
    private var questions: [UInt64: OpenQuestion] = [:]

    init(
        _ loop: EventLoop,
        kinesis: UInt16?,
        directory: String?,
        environment: @escaping () -> [String],
        mayBegin: @escaping (UInt64) -> Bool,
        answered: @escaping (UInt64, FunctionAnswer) -> Void
    ) {
        self.loop = loop
        self.kinesis = kinesis
        self.files = directory.map { FunctionFiles($0) }
        self.commands = self.files.map {
            // Commands find their region by the environment.
            FunctionCommands(
                loop,
                $0,
                environment: environment(),
                mayBegin: mayBegin,
                answered: answered
            )
        }
        self.answered = answered
    }

    func call(_ call: FunctionCall) {
        if case .exported(let changes, let precision) = call.event {
            return self.export(changes, precision, call)
        }
        let event = call.event.encoded(call.source)
        if let address = try? FunctionAddress(call.function) {
            return self.post(event, to: address, call.id)
        }
        switch self.files?.definition(of: call.function) {
        case .command(let words, let directory, let path):
            let order = FunctionCommands.Order(
                call: call.id,
                function: call.function,
                words: words,
                directory: directory,
                path: path,
                event: event
            )
            self.commands?.take(order)
        case .file(let file):
            let isWritten = FunctionFiles.append(event + [0x0A], to: file)
            self.answered(
                call.id,
                isWritten
                    ? .done(failures: [], state: nil) : .failed("\(file) cannot be written")
            )
        case nil:
            self.answered(
                call.id,
                .failed(
                    "unknown function '\(call.function)'; \"atoll trigger add\" "
                        + "defines one, and an address needs no definition"
                )
            )
        }
    }

    /// Nobody waits for the answer: a command ends, an address loses its connection.
    func end(_ call: UInt64) {
        self.commands?.end(call)
        self.questions.removeValue(forKey: call)?.abandon()
    }

    /// With the node its commands end.
    func close() { self.commands?.close() }

    // MARK: Addresses

    private func post(_ event: [UInt8], to address: FunctionAddress, _ id: UInt64) {
        var request = HTTPRequestBuilder(
            method: "POST",
            target: address.path,
            host: "localhost:\(address.port)"
        )
        request.setHeader("Content-Type", "application/json")
        request.setHeader("Connection", "close")
        self.ask(address.port, request.bytes(body: event), id) { FunctionAnswer($0) }
    }

    private func export(
        _ changes: [StreamedChange],
        _ precision: KinesisDestination.Precision,
        _ call: FunctionCall
    ) {
        guard let port = self.kinesis else {
            return self.answered(call.id, .failed("the topology no longer sets 'kinesis'"))
        }
        let request = KinesisRecords.request(
            changes,
            precision,
            from: call.source,
            to: call.function,
            host: "localhost:\(port)"
        )
        self.ask(port, request, call.id) {
            KinesisRecords.answer($0.status, Array($0.body), to: changes)
        }
    }

    private func ask(
        _ port: UInt16,
        _ request: [UInt8],
        _ id: UInt64,
        _ read: @escaping (ReceivedResponse) -> FunctionAnswer
    ) {
        self.questions[id] = self.loop.exchange(
            request,
            port: port,
            timeout: Self.patience,
            readsUntilClose: true
        ) { [unowned self] result in
            // A call that `end` canceled reports nothing: its response may be truncated.
            guard self.questions.removeValue(forKey: id) != nil else { return }
            switch result {
            case .success(let response): self.answered(id, read(response))
            case .failure(let failure): self.answered(id, .failed(Self.text(of: failure, port)))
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

extension FunctionAnswer {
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
