import DataModel
import DaxCore
import DaxWire
import DynamoAPI
import EventLoop

/// One connection of a DAX client: its requests are served one at a time, in order.
///
/// Clients wait for each answer. One that does not, or reads none, is held back by not being read.
final class DaxConnection: Conversation {
    private let server: CacheServer
    private let tcp: TCPConnection
    private var framer = DaxFramer()
    /// What has come and has not been served.
    private var input: [UInt8] = []
    /// A request is not answered yet.
    private var isWaiting = false
    /// Requests are being served: an answer that comes at once need not go on to the next.
    private var isServing = false

    init(_ server: CacheServer, _ tcp: TCPConnection) {
        self.server = server
        self.tcp = tcp
    }

    var heldBytes: Int { self.input.count }

    func received(_ bytes: UnsafeRawBufferPointer) {
        if self.input.isEmpty {
            let taken = self.serve(bytes)
            if taken == bytes.count { return }
            self.input.append(contentsOf: bytes[taken...])
            if self.isHeld { self.tcp.pauseReading() }
        } else {
            self.input.append(contentsOf: bytes)
            self.goOn()
        }
    }

    func drained() { self.goOn() }

    func inputEnded() -> Bool { self.isHeld }

    private var isHeld: Bool {
        self.isWaiting || self.tcp.pendingBytes > HostLimits.backlogBytesMax
    }

    private func goOn() {
        guard !self.isServing else { return }
        defer { if self.tcp.hasInputEnded, !self.isHeld { self.tcp.close() } }
        guard !self.input.isEmpty else { return }
        let taken = self.input.withUnsafeBytes { self.serve($0) }
        if taken == self.input.count { self.input = [] } else { self.input.removeFirst(taken) }
        if self.isHeld, !self.input.isEmpty {
            self.tcp.pauseReading()
        } else {
            self.tcp.resumeReading()
        }
    }

    /// Serves whole messages for as long as it may; returns how many bytes they had.
    private func serve(_ bytes: UnsafeRawBufferPointer) -> Int {
        self.isServing = true
        defer { self.isServing = false }
        var taken = 0
        while taken < bytes.count, self.tcp.isOpen {
            // What the kernel takes at once is not followed by `drained`.
            if self.tcp.pendingBytes > HostLimits.backlogBytesMax { self.tcp.flush() }
            guard !self.isHeld else { break }
            let rest = UnsafeRawBufferPointer(rebasing: bytes[taken...])
            do {
                switch try self.framer.next(in: rest) {
                case nil: return taken
                case .unanswered(let length): taken += length
                case .request(let length):
                    taken += length
                    self.isWaiting = true
                    self.begin(UnsafeRawBufferPointer(rebasing: rest[..<length]))
                }
            } catch {
                self.tcp.write(DaxAnswer.failure(error))
                self.tcp.closeGently()
                return bytes.count
            }
        }
        return taken
    }

    /// `found` are the keys of the request's tables, once they had to be looked for.
    private func begin(
        _ message: UnsafeRawBufferPointer,
        found: [String: KeySchema]? = nil,
        knowsAllLists: Bool = false
    ) {
        do throws(ServiceError) {
            let request = try DaxRequest.read(message, self.server.lists.lists) { table in
                found.map { $0[table] } ?? self.server.schemas.known(table)
            }
            self.carryOut(request)
        } catch {
            if error == .unknownList, !knowsAllLists {
                self.server.lists.catchUp()
                self.begin(message, found: found, knowsAllLists: true)
            } else if error == .requestedResourceNotFound, found == nil {
                self.findTables(of: message)
            } else {
                self.answer(DaxAnswer.failure(error))
            }
        }
    }

    private func findTables(of message: UnsafeRawBufferPointer) {
        do {
            let (tables, kept) = (try DaxRequest.tables(in: message), Array(message))
            self.find(tables, isFresh: false) { found in
                kept.withUnsafeBytes { self.begin($0, found: found) }
            }
        } catch {
            self.answer(DaxAnswer.failure(error))
        }
    }

    private func find(
        _ tables: [String],
        isFresh: Bool,
        then: @escaping ([String: KeySchema]) -> Void
    ) {
        self.server.schemas.find(tables, isFresh: isFresh) { result in
            switch result {
            case .success(let found): then(found)
            case .failure(let error): self.answer(DaxAnswer.failure(error))
            }
        }
    }

    private func carryOut(_ request: DaxRequest) {
        switch request {
        case .call(let call):
            self.server.serve(call.operation, call.schemas) { reply in
                self.tcp.append { call.answer(reply.outcome, self.server.lists.lists, to: &$0) }
                self.answered()
            }
        case .answered(let bytes): self.answer(bytes)
        case .keySchema(let table):
            // Clients ask once a minute, and so learn of a table that was made anew.
            self.find([table], isFresh: true) { found in
                self.answer(
                    found[table].map(DaxAnswer.keySchema) ?? DaxAnswer.failure(.internalServer)
                )
            }
        case .endpoints:
            let nodes = self.server.living.map { node, isPrimary in
                DaxEndpoint(
                    place: node.place,
                    port: Int(node.port),
                    zone: node.zone,
                    isPrimary: isPrimary
                )
            }
            self.answer(DaxAnswer.endpoints(nodes, term: Int(clamping: self.server.node.term)))
        }
    }

    private func answer(_ bytes: [UInt8]) {
        self.tcp.write(bytes)
        self.answered()
    }

    /// The answer leaves at the end of the turn, so after the lists that it names are saved.
    private func answered() {
        self.server.lists.save()
        self.isWaiting = false
        self.goOn()
    }
}
