import OperatingSystem

/// The socket between a run and its ``ProgramSupervisor``; each packet is a kind and a value.
final class SupervisorChannel {
    enum Kind: String {
        /// The run's only request; its value is the number of seconds since the first step.
        case stop
        /// The ID of the program's first process, and that process's wait status.
        case started, exited
        /// The members of a ``ProgramOutcome``; `finished` comes last, with `isStopped`.
        case failure, problem, note, finished
    }

    let socket: Int32
    private(set) var isClosed = false

    init(socket: Int32) { self.socket = socket }

    deinit { close(self.socket) }

    func send(_ kind: Kind, _ value: some CustomStringConvertible) {
        let bytes = Array("\(kind.rawValue) \(value)".utf8)
        _ = OperatingSystem.send(self.socket, bytes, bytes.count, Int32(MSG_NOSIGNAL))
    }

    func receive(isBlocking: Bool = false) -> (kind: Kind, value: String)? {
        var (bytes, count) = ([UInt8](repeating: 0, count: 2_048), 0)
        repeat {
            count = recv(self.socket, &bytes, bytes.count, isBlocking ? 0 : Int32(MSG_DONTWAIT))
        } while count < 0 && errno == EINTR
        if count == 0 || count < 0 && errno != EAGAIN { self.isClosed = true }
        let parts = String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
            .split(separator: " ", maxSplits: 1).map(String.init)
        guard parts.count == 2, let kind = Kind(rawValue: parts[0]) else { return nil }
        return (kind, parts[1])
    }
}
