/// How much the requests of all clients take together.
final class RequestBytes {
    /// One client's part, which counts for as long as it lives.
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
