import Foundation
import GeneratedApplications

/// Runs a generated application against the cluster of `atoll run`, on loopback.
final class RealDatabase: Environment {
    private struct Call {
        var request: Request
        var socket: Int32
        var deadline: Seconds
        var response: [UInt8] = []
        var completion: (Bool) -> Void
    }

    let timers = TimerQueue()
    private let scenario: Scenario
    private let port: UInt16
    private var calls: [Call] = []
    /// The clock starts with the first request, as the experiment's schedule does.
    private var origin: Seconds?
    /// The table, key and counter attribute of each acknowledged write.
    private var writes: [[String]] = []

    var now: Seconds { self.origin.map { ProcessInfo.processInfo.systemUptime - $0 } ?? 0 }

    init(_ scenario: Scenario) {
        let endpoint = ProcessInfo.processInfo.environment["AWS_ENDPOINT_URL_DYNAMODB"]
        guard let port = endpoint.flatMap({ URL(string: $0)?.port }) else {
            print("AWS_ENDPOINT_URL_DYNAMODB is not set; start this program with atoll run")
            exit(2)
        }
        (self.scenario, self.port) = (scenario, UInt16(port))
    }

    /// Runs until SIGTERM, or for two minutes, and writes the oracle's bounds to `oracle.json`.
    func runApplication() throws {
        var (signals, noWait) = (sigset_t(), timespec())
        sigaddset(&signals, SIGTERM)
        sigprocmask(SIG_BLOCK, &signals, nil)
        let applications = Application.start(self.scenario, in: self)
        self.origin = ProcessInfo.processInfo.systemUptime
        self.timers.next(by: .infinity)?.action()
        while sigtimedwait(&signals, nil, &noWait) != SIGTERM, self.now < 120 {
            while let timer = self.timers.next(by: self.now) { timer.action() }
            self.receiveResponses()
        }
        let oracle = ServiceOracle(self.scenario, applications.map(\.ledger), end: self.now)
        // JSON has no infinity.
        let bounds = ["rto": oracle.rto, "unavailability": oracle.unavailability]
            .mapValues { [$0.low, min($0.high, 1e9)] }
        try JSONSerialization.data(withJSONObject: ["bounds": bounds, "writes": self.writes])
            .write(to: URL(fileURLWithPath: "oracle.json"))
    }

    func send(_ request: Request, then completion: @escaping (Bool) -> Void) {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), self.port.bigEndian)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        var generic = unsafeBitCast(address, to: sockaddr.self)
        let body = self.body(of: request)
        let scope = "local/20260101/\(Scenario.regions[request.region])/dynamodb/aws4_request"
        let text = [
            "POST / HTTP/1.1", "Host: 127.0.0.1", "Connection: close",
            "Content-Type: application/x-amz-json-1.0",
            "X-Amz-Target: DynamoDB_20120810.\(request.operation)",
            "Authorization: AWS4-HMAC-SHA256 Credential=\(scope), SignedHeaders=host, Signature=0",
            "Content-Length: \(body.utf8.count)", "", body,
        ].joined(separator: "\r\n")
        // After a failure here, the first read fails too, and ends the call.
        _ = connect(descriptor, &generic, socklen_t(MemoryLayout<sockaddr>.size))
        _ = Glibc.send(descriptor, text, text.utf8.count, Int32(MSG_NOSIGNAL))
        self.calls.append(
            Call(
                request: request,
                socket: descriptor,
                deadline: self.now + request.timeout,
                completion: completion
            )
        )
    }

    private func receiveResponses() {
        var events = self.calls.map { pollfd(fd: $0.socket, events: Int16(POLLIN), revents: 0) }
        poll(&events, nfds_t(events.count), 1)
        var buffer = [UInt8](repeating: 0, count: 4_096)
        let now = self.now
        for index in events.indices.reversed() {
            if events[index].revents != 0 {
                let count = read(events[index].fd, &buffer, buffer.count)
                self.calls[index].response += buffer.prefix(max(0, count))
                if count > 0 { continue }
            } else if now < self.calls[index].deadline {
                continue
            }
            self.finish(self.calls.remove(at: index))
        }
    }

    private func finish(_ call: Call) {
        close(call.socket)
        let (text, request) = (String(decoding: call.response, as: UTF8.self), call.request)
        // A batch returns its unprocessed items as requests.
        let succeeded = text.hasPrefix("HTTP/1.1 200") && !text.contains("PutRequest")
        if succeeded, request.kind != .get, request.kind != .query {
            self.writes += request.items.map {
                [
                    self.scenario.tableName($0.table), $0.key,
                    request.kind == .counter ? request.attribute : "",
                ]
            }
        }
        call.completion(succeeded)
    }

    private func body(of request: Request) -> String {
        let table = { (item: Item) in #""TableName":"\#(self.scenario.tableName(item.table))""# }
        let key = { (item: Item) in #""pk":{"S":"\#(item.key)"}"# }
        let full = { (item: Item) in #""Item":{\#(key(item)),"\#(request.attribute)":{"N":"1"}}"# }
        var values = request.kind == .counter ? [#"":one":{"N":"1"}"#] : []
        var options = ""
        if let holds = request.conditionHolds {
            values += [#"":a":{"BOOL":true}"#, #"":b":{"BOOL":\#(holds)}"#]
            options = #","ConditionExpression":":a = :b""#
        }
        let first = request.items[0]
        if request.kind == .query { values = [#"":key":{"S":"\#(first.key)"}"#] }
        if !values.isEmpty {
            options += #","ExpressionAttributeValues":{\#(values.joined(separator: ","))}"#
        }
        switch request.kind {
        case .get: return #"{\#(table(first)),"Key":{\#(key(first))}}"#
        case .query: return #"{\#(table(first)),"KeyConditionExpression":"pk = :key"\#(options)}"#
        case .put, .conditionalPut: return "{\(table(first)),\(full(first))\(options)}"
        case .counter:
            let update = #""UpdateExpression":"ADD \#(request.attribute) :one""#
            return #"{\#(table(first)),"Key":{\#(key(first))},\#(update)\#(options)}"#
        case .transaction:
            let puts = request.items.map { #"{"Put":{\#(table($0)),\#(full($0))\#(options)}}"# }
            return #"{"TransactItems":[\#(puts.joined(separator: ","))]}"#
        case .batch:
            let tables = Dictionary(grouping: request.items, by: \.table).map { number, items in
                let puts = items.map { #"{"PutRequest":{\#(full($0))}}"# }.joined(separator: ",")
                return #""\#(self.scenario.tableName(number))":[\#(puts)]"#
            }
            return #"{"RequestItems":{\#(tables.joined(separator: ","))}}"#
        }
    }
}
