import DynamoAPI
import EventLoop
import HTTP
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
        self.ask(address.port, request.bytes(body: event), id) { FunctionAnswer($0, $1) }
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
        self.ask(port, request, call.id) { response, bytes in
            KinesisRecords.answer(response.status, Array(bytes[response.body]), to: changes)
        }
    }

    private func ask(
        _ port: UInt16,
        _ request: [UInt8],
        _ id: UInt64,
        _ read: @escaping (HTTPResponse, [UInt8]) -> FunctionAnswer
    ) {
        var parser = ResponseParser()
        var answer: FunctionAnswer?
        let question = self.loop.ask(
            port: port,
            request,
            patience: Self.patience,
            read: { bytes in
                parser.append(bytes)
                do throws(HTTPError) {
                    guard let response = try parser.next() else { return false }
                    answer = read(response, parser.bytes)
                } catch {
                    answer = .failed("the response is not HTTP")
                }
                return true
            },
            done: { [unowned self] failure in
                // One that was ended here has nobody to tell, and may be cut short.
                if case .closed = failure, self.questions[id] == nil { return }
                self.questions[id] = nil
                if case .closed = failure, let response = parser.last() {
                    answer = read(response, parser.bytes)
                }
                self.answered(id, answer ?? .failed(Self.text(of: failure, port)))
            }
        )
        if question.isOpen { self.questions[id] = question }
    }

    private static func text(of failure: QuestionFailure?, _ port: UInt16) -> String {
        switch failure {
        case .unreachable: "connection refused on port \(port)"
        case .timedOut: "no response within 15 minutes"
        case .closed, .broken, nil: "the connection closed before the response"
        }
    }
}

extension FunctionAnswer {
    fileprivate init(_ response: HTTPResponse, _ bytes: [UInt8]) {
        let headers = String(decoding: bytes[response.headers], as: UTF8.self).lowercased()
        let body = Array(bytes[response.body])
        guard (200..<300).contains(response.status), !headers.contains("x-amz-function-error:")
        else {
            let text = String(decoding: body.prefix(500), as: UTF8.self)
            self = .failed("HTTP \(response.status): \(text)")
            return
        }
        self.init(returned: body)
    }
}
