import EventLoop
import Fleet
import HTTP
import Measures
import Primitives

extension LoadPlan {
    /// `us-east-1 200/s, eu-west-1 50/s`.
    var text: String {
        self.rates.map { "\($0.region) \($0.perSecond)/s" }.joined(separator: ", ")
    }
}

/// Makes requests at the times that were planned, however long answers take.
///
/// A client that waits for an answer before it asks again would measure one failure where many
/// users had one. So each request has an intended start, from which its latency counts, and those
/// for which there is no room are counted as failed.
@FleetLoop final class LoadGenerator {
    nonisolated static let table = "atoll-load"

    private let loop: EventLoop
    private let clients: [LoadClient]
    private var timers: [LoopTimer] = []

    init(_ plan: LoadPlan, _ cluster: ClusterState, on loop: EventLoop) {
        self.loop = loop
        self.clients = plan.rates.compactMap { region, rate in
            guard let rank = cluster.regions.firstIndex(where: { $0.name == region }) else {
                return nil
            }
            return LoadClient(
                plan,
                region: region,
                rank: rank,
                port: cluster.regions[rank].port,
                every: 1_000_000_000 / UInt64(rate),
                on: loop
            )
        }
    }

    func start() {
        let now = self.loop.now
        for client in self.clients { client.begin(at: now) }
        // Each turn makes the requests that are due since the last one.
        let timer = self.loop.timer(
            afterNanoseconds: 1_000_000,
            everyNanoseconds: 1_000_000
        ) {
            for client in self.clients { client.makeDueRequests() }
        }
        self.timers.append(timer)
    }

    /// From now on the first table is read, and all are written.
    func use(_ tables: [String]) { for client in self.clients { client.tables = tables } }

    /// What was asked until now.
    var attempts: [Attempt] { self.clients.flatMap(\.attempts) }

    /// Makes no more requests, and gives those under way their time.
    func stop() async -> [Attempt] {
        for timer in self.timers { timer.cancel() }
        await self.loop.sleep(milliseconds: Attempt.patience / 1_000_000 + 50)
        return self.clients.flatMap { $0.finish() }
    }
}

/// The clients of one region: connections that are used one request at a time.
private final class LoadClient {
    private let loop: EventLoop
    private let plan: LoadPlan
    private let region: String
    private let rank: Int
    private let port: UInt16
    private let interval: UInt64
    private var nextStart: UInt64 = 0
    /// Tells this run's writes from those of others in the same cluster.
    private var run: UInt64 = 0
    private var count = 0
    private var writeCount: UInt64 = 0
    var tables: [String]
    private var random: SplitMix64
    private var idle: [LoadConnection] = []
    private var busyCount = 0
    private(set) var attempts: [Attempt] = []

    /// Requests under way; what comes beyond finds no room.
    private static let busyMax = 2_000

    init(
        _ plan: LoadPlan,
        region: String,
        rank: Int,
        port: UInt16,
        every interval: UInt64,
        on loop: EventLoop
    ) {
        self.plan = plan
        self.tables = [plan.table]
        self.region = region
        self.rank = rank
        self.port = port
        self.interval = interval
        self.loop = loop
        self.random = SplitMix64(seed: UInt64(rank + 1))
    }

    func begin(at time: UInt64) {
        self.nextStart = time
        self.run = time / 1_000_000
    }

    func makeDueRequests() {
        while self.nextStart <= self.loop.now {
            self.request(at: self.nextStart)
            self.nextStart += self.interval
        }
    }

    private func key(isRead: Bool) -> String {
        let number = self.random.next()
        guard self.plan.items == .new else {
            let number = number % UInt64(self.plan.itemCount(of: self.region))
            return self.plan.items == .shared ? "\(number)" : "\(self.region)-\(number)"
        }
        if !isRead { self.writeCount += 1 }
        let place = isRead ? 1 + number % max(1, self.writeCount) : self.writeCount
        return "\(self.region)-\(self.run)-\(place)"
    }

    /// A write to several tables is served when all of them have it.
    private func request(at start: UInt64) {
        self.count += 1
        let isRead = self.random.next() % 100 < UInt64(self.plan.reads)
        let key: JSONValue = ["S": .string(self.key(isRead: isRead))]
        let write: JSONValue = ["S": .string("\(self.region)#\(self.run)-\(self.count)")]
        let body: JSONValue = isRead ? ["Key": ["pk": key]] : ["Item": ["pk": key, "w": write]]
        let place = self.attempts.count
        self.attempts.append(
            Attempt(
                start: start,
                region: UInt8(self.rank),
                kind: isRead ? .getItem : .putItem
            )
        )
        guard self.busyCount < Self.busyMax else {
            self.attempts[place].end = start
            self.attempts[place].answer = .failed
            return
        }
        let tables = self.tables.prefix(isRead ? 1 : .max)
        var (open, worst) = (tables.count, Attempt.Answer.served)
        for table in tables {
            let body = body.adding(["TableName": .string(table)])
            self.ask(isRead ? "GetItem" : "PutItem", body, until: start + Attempt.patience) {
                answer in
                open -= 1
                if answer.rawValue > worst.rawValue { worst = answer }
                guard open == 0 else { return }
                self.attempts[place].end = self.loop.now
                self.attempts[place].answer = worst
            }
        }
    }

    private func ask(
        _ operation: String,
        _ body: JSONValue,
        until deadline: UInt64,
        _ done: @escaping (Attempt.Answer) -> Void
    ) {
        self.busyCount += 1
        let connection = self.idle.popLast() ?? LoadConnection(port: self.port, on: self.loop)
        let question = HTTPRequestBuilder.dynamoDB(operation, host: "127.0.0.1:\(self.port)")
        connection.ask(question.bytes(body: body.serialized()), until: deadline) { status in
            self.busyCount -= 1
            done(status.map { $0 == 200 ? .served : .failed } ?? .none)
            if status != nil { self.idle.append(connection) }
        }
    }

    func finish() -> [Attempt] {
        for connection in self.idle { connection.close() }
        return self.attempts
    }
}

/// A connection that is kept while it answers.
private final class LoadConnection {
    private let loop: EventLoop
    private let port: UInt16
    private var socket: TCPConnection?
    private var parser = ResponseParser()
    private var done: ((Int?) -> Void)?
    private var timer: LoopTimer?

    init(port: UInt16, on loop: EventLoop) {
        self.port = port
        self.loop = loop
    }

    /// `done` hears the status, nil when no answer came in time; then this is of no use any more.
    func ask(_ question: [UInt8], until deadline: UInt64, _ done: @escaping (Int?) -> Void) {
        self.done = done
        let rest = deadline - min(deadline, self.loop.now)
        self.timer = self.loop.timer(afterNanoseconds: rest) { self.end(nil) }
        if let socket = self.socket { return socket.write(question) }
        self.loop.connect(port: self.port) { result in
            guard self.done != nil, case .success(let socket) = result else {
                if case .success(let late) = result { late.abort() }
                return self.end(nil)
            }
            self.socket = socket
            socket.onRead = { self.read($0) }
            socket.onClose = { _ in
                self.socket = nil
                self.end(nil)
            }
            socket.write(question)
        }
    }

    private func read(_ bytes: UnsafeRawBufferPointer) {
        self.parser.append(bytes)
        guard let response = try? self.parser.next() else { return }
        self.end(response.status)
    }

    private func end(_ status: Int?) {
        guard let done = self.done else { return }
        self.done = nil
        self.timer?.cancel()
        if status == nil { self.close() }
        done(status)
    }

    func close() {
        self.socket?.onClose = nil
        self.socket?.abort()
        self.socket = nil
    }
}
