/// The scheduling state, relatives and times of a process or thread.
public struct ProcessStatus: Equatable, Sendable {
    public enum State: Character, Sendable {
        case running = "R"
        case sleeping = "S"
        case uninterruptible = "D"
        case stopped = "T"
        case traced = "t"
        case zombie = "Z"
        case dead = "X"
        case other = "?"
    }

    public let state: State
    public let parent: Int32
    public let group: Int32
    public let session: Int32
    /// User and system time, in clock ticks.
    public let cpuTicks: UInt64
    /// The clock ticks between the machine's boot and the start of the process.
    public let startTicks: UInt64

    /// Parses the contents of `/proc/PID/stat`.
    package init?(parsing bytes: [UInt8]) {
        // The second field is the program's name in parentheses, and may contain any byte.
        guard let nameEnd = bytes.lastIndex(of: UInt8(ascii: ")")) else { return nil }
        let fields = KernelText.words(in: Array(bytes[(nameEnd + 1)...]))
        guard fields.count > 19, let parent = Int32(fields[1]), let group = Int32(fields[2]),
            let session = Int32(fields[3]), let user = UInt64(fields[11]),
            let system = UInt64(fields[12]), let start = UInt64(fields[19])
        else { return nil }
        self.state = fields[0].first.flatMap(State.init) ?? .other
        (self.parent, self.group, self.session) = (parent, group, session)
        (self.cpuTicks, self.startTicks) = (user &+ system, start)
    }
}
