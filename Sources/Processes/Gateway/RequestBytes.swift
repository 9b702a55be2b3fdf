/// Counts the bytes that all clients' requests occupy.
final class RequestBytes {
    /// One client's share of the total, which is released on deinitialization.
    struct Share: ~Copyable {
        private let all: RequestBytes
        var bytes = 0 {
            didSet { self.all.count += self.bytes - oldValue }
        }

        init(of all: RequestBytes) { self.all = all }

        deinit { self.all.count -= self.bytes }
    }

    @exclusivity(unchecked) private(set) var count = 0
}
