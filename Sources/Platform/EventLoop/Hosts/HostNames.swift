import CUV
import Glibc

/// What the names of hosts stand for.
///
/// A known address is used at once and looked up again beside that, so that neither a slow name
/// server nor a dead one parts hosts that reach each other. A pod that has moved is found a second
/// later.
final class HostNames {
    typealias Answer = Result<ListenAddress, LoopError>

    private struct Entry {
        var answer: Answer?
        var answeredAt: UInt64 = 0
        var isAsking = false
        /// Only while there is no answer at all.
        var waiters: [(Answer) -> Void] = []
    }

    private static let freshness: UInt64 = 1_000_000_000
    private var entries: [String: Entry] = [:]

    /// `done` may be called before this returns.
    func resolve(_ name: String, on state: LoopState, _ done: @escaping (Answer) -> Void) {
        if let address = ListenAddress(name) { return done(.success(address)) }
        var entry = self.entries[name] ?? Entry()
        let isDue = entry.answer == nil || uv_hrtime() - entry.answeredAt > Self.freshness
        let asks = isDue && !entry.isAsking
        entry.isAsking = entry.isAsking || asks
        if entry.answer == nil { entry.waiters.append(done) }
        self.entries[name] = entry
        if asks { Lookup(name, state) { self.take($0, for: name) }.submit() }
        if let answer = entry.answer { done(answer) }
    }

    private func take(_ answer: Answer, for name: String) {
        guard let former = self.entries[name] else { return }
        let kept = (try? answer.get()) == nil && (try? former.answer?.get()) != nil
        self.entries[name] = Entry(answer: kept ? former.answer : answer, answeredAt: uv_hrtime())
        for waiter in former.waiters { waiter(answer) }
    }
}

/// One call of `getaddrinfo`, on a thread of libuv's.
private final class Lookup {
    private let name: String
    private let state: LoopState
    private let done: (HostNames.Answer) -> Void
    private let request = UnsafeMutablePointer<uv_getaddrinfo_t>.allocate(capacity: 1)

    init(_ name: String, _ state: LoopState, _ done: @escaping (HostNames.Answer) -> Void) {
        self.name = name
        self.state = state
        self.done = done
    }

    deinit { self.request.deallocate() }

    func submit() {
        var hints = addrinfo()
        hints.ai_family = AF_INET
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        let retained = Unmanaged.passRetained(self)
        self.request.pointee.data = retained.toOpaque()
        let answered: uv_getaddrinfo_cb = { request, status, found in
            defer { uv_freeaddrinfo(found) }
            guard let data = request?.pointee.data else { return }
            let address = found?.pointee.ai_addr?.withMemoryRebound(
                to: sockaddr_in.self,
                capacity: 1
            ) { ListenAddress($0.pointee) }
            Unmanaged<Lookup>.fromOpaque(data).takeRetainedValue().finished(status, address)
        }
        let status = uv_getaddrinfo(self.state.loop, self.request, answered, self.name, nil, &hints)
        guard status < 0 else { return }
        retained.release()
        self.finished(status, nil)
    }

    private func finished(_ status: Int32, _ address: ListenAddress?) {
        self.state.hasRun = true
        guard !self.state.isShutDown else { return }
        self.done(
            address.map { .success($0) } ?? .failure(LoopError(status, while: "find \(self.name)"))
        )
    }
}
