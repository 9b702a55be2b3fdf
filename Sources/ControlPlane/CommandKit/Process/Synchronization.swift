/// A first-in, first-out lock for asynchronous tasks.
@MainLoop public final class AsyncMutex {
    private var isTaken = false
    private var waiters: [CheckedContinuation<Void, Never>] = []

    public init() {}

    public func lock() async {
        if self.isTaken {
            await withCheckedContinuation { self.waiters.append($0) }
        }
        self.isTaken = true
    }

    public func unlock() {
        if self.waiters.isEmpty {
            self.isTaken = false
        } else {
            self.waiters.removeFirst().resume()
        }
    }
}

/// An event that happens once, and that any number of tasks can wait for.
@MainLoop public final class Latch {
    public private(set) var isOpen = false
    private var actions: [@MainLoop () -> Void] = []

    public init() {}

    /// Creates a latch that opens with the first of two others.
    public init(either one: Latch, _ other: Latch) {
        for latch in [one, other] { latch.onOpen { self.open() } }
    }

    public func open() {
        self.isOpen = true
        let actions = self.actions
        self.actions = []
        for action in actions { action() }
    }

    /// Runs an action when the latch opens, or now if it is open.
    func onOpen(_ action: @escaping @MainLoop () -> Void) {
        if self.isOpen { action() } else { self.actions.append(action) }
    }

    public func wait() async {
        guard !self.isOpen else { return }
        await withCheckedContinuation { continuation in self.onOpen { continuation.resume() } }
    }
}

extension MainLoop {
    /// Runs `body` for all elements concurrently, and returns the results in their order.
    ///
    /// It returns as soon as `limit` opens. The results that are missing then are nil.
    @MainLoop public static func concurrentMap<Element: Sendable, Value: Sendable>(
        _ elements: [Element],
        until limit: Latch? = nil,
        _ body: @escaping @MainLoop (Element) async -> Value
    ) async -> [Value?] {
        var results = [Value?](repeating: nil, count: elements.count)
        var missing = elements.count
        guard missing > 0, limit?.isOpen != true else { return results }
        let done = Latch()
        limit?.onOpen { done.open() }
        for (index, element) in elements.enumerated() {
            MainLoop.startTask {
                let value = await body(element)
                guard !done.isOpen else { return }
                results[index] = .some(value)
                missing -= 1
                if missing == 0 { done.open() }
            }
        }
        await done.wait()
        return results
    }
}
