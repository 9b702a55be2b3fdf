import CUV
import OperatingSystem

/// Resolves and caches host names.
///
/// A cached address is used at once and refreshed in the background, so a slow or dead name server
/// cannot partition the hosts. A pod that has moved is found a second later.
final class HostResolver {
    typealias Resolution = Result<ListenAddress, LoopError>

    private struct Entry {
        var resolution: Resolution?
        var resolvedAt: UInt64 = 0
        var isResolving = false
        /// The callbacks that wait for the first result.
        var waiters: [(Resolution) -> Void] = []
    }

    private static let refreshInterval: UInt64 = 1_000_000_000
    private var entries: [String: Entry] = [:]

    /// `done` may be called before this returns.
    func resolve(
        _ name: String,
        on state: EventLoopSharedState,
        completion done: @escaping (Resolution) -> Void
    ) {
        if let address = ListenAddress(name) { return done(.success(address)) }
        var entry = self.entries[name] ?? Entry()
        let isDue = entry.resolution == nil || uv_hrtime() - entry.resolvedAt > Self.refreshInterval
        let startsLookup = isDue && !entry.isResolving
        entry.isResolving = entry.isResolving || startsLookup
        if entry.resolution == nil { entry.waiters.append(done) }
        self.entries[name] = entry
        if startsLookup {
            AddressLookup(name, state) { self.cacheResolution($0, for: name) }.submit()
        }
        if let response = entry.resolution { done(response) }
    }

    private func cacheResolution(_ response: Resolution, for name: String) {
        guard let former = self.entries[name] else { return }
        let kept = (try? response.get()) == nil && (try? former.resolution?.get()) != nil
        self.entries[name] = Entry(
            resolution: kept ? former.resolution : response,
            resolvedAt: uv_hrtime()
        )
        for waiter in former.waiters { waiter(response) }
    }
}

/// One call of `getaddrinfo`, on a thread of libuv's.
private final class AddressLookup {
    private let name: String
    private let state: EventLoopSharedState
    private let done: (HostResolver.Resolution) -> Void
    private let request = UnsafeMutablePointer<uv_getaddrinfo_t>.allocate(capacity: 1)

    init(
        _ name: String,
        _ state: EventLoopSharedState,
        _ done: @escaping (HostResolver.Resolution) -> Void
    ) {
        self.name = name
        self.state = state
        self.done = done
    }

    deinit { self.request.deallocate() }

    func submit() {
        var hints = addrinfo()
        hints.ai_family = AF_INET
        hints.ai_socktype = SocketKind.stream.type
        let retained = Unmanaged.passRetained(self)
        self.request.pointee.data = retained.toOpaque()
        let callback: uv_getaddrinfo_cb = { request, status, found in
            defer { uv_freeaddrinfo(found) }
            guard let data = request?.pointee.data else { return }
            let address = found?.pointee.ai_addr?.withMemoryRebound(
                to: sockaddr_in.self,
                capacity: 1
            ) { ListenAddress($0.pointee) }
            Unmanaged<AddressLookup>.fromOpaque(data).takeRetainedValue().handleCompletion(
                status: status,
                address: address
            )
        }
        let status = uv_getaddrinfo(self.state.loop, self.request, callback, self.name, nil, &hints)
        guard status < 0 else { return }
        retained.release()
        self.handleCompletion(status: status, address: nil)
    }

    private func handleCompletion(status: Int32, address: ListenAddress?) {
        self.state.hasRun = true
        guard !self.state.isShutDown else { return }
        self.done(
            address.map { .success($0) } ?? .failure(LoopError(status, while: "find \(self.name)"))
        )
    }
}
