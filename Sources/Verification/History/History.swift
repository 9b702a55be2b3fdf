/// What clients asked, what they were told, and what replicas did: all that the checkers may see.
///
/// How to write one, from a simulator or a gateway:
///
///     var history = History(header: HistoryHeader(host: .simulation, seed: "17", regions: […]))
///     let key = history.names.key("k1", table: "t")
///     let write = history.names.write("w12")
///     history.append(.invoke(Invocation(id: 1, client: 3, region: 0, operation: .put, key: key,
///         write: write, time: now)))
///     history.append(.ok(Completion(id: 1, write: .write(write), previous: .nothing, time: now)))
///
/// Names of keys, writes, nodes and texts are interned in ``HistoryNames``, so that an event is a
/// small plain value; ``HistoryWriter`` and ``HistoryReader`` turn events into JSON lines and back.
/// Events stand in the order in which one observer saw them; times never decrease.
public struct History: Sendable {
    public var header: HistoryHeader
    public var names: HistoryNames
    public var events: [HistoryEvent] = []

    public init(header: HistoryHeader) {
        self.header = header
        self.names = HistoryNames(regions: header.regions)
    }

    public mutating func append(_ event: HistoryEvent) { self.events.append(event) }

    /// Reads a whole history.
    ///
    /// - Throws: the first line that is wrong, and what was expected there.
    public init(parsing bytes: [UInt8]) throws(HistoryError) {
        var reader = HistoryReader()
        var events: [HistoryEvent] = []
        try reader.feed(bytes) { (event, _) throws(HistoryError) in events.append(event) }
        try reader.finish { (event, _) throws(HistoryError) in events.append(event) }
        self.header = reader.header
        self.names = reader.names
        self.events = events
    }

    /// The history as JSON lines.
    public func encoded() -> [UInt8] {
        var writer = HistoryWriter(header: self.header)
        for event in self.events { writer.append(event, self.names) }
        return writer.take()
    }
}

/// Who recorded a history; decides which clock its times are of.
public enum HistoryHost: String, Sendable {
    /// Times are virtual.
    case simulation
    /// Times are of the machine's monotonic clock.
    case gateway
}

/// The first line of a history.
public struct HistoryHeader: Equatable, Sendable {
    /// The only format there is.
    public static let format: UInt64 = 1

    public var host: HistoryHost
    public var seed: String?
    /// All parts of one recording say the same.
    public var recording: String?
    public var topology: String?
    /// Names in the order of their ranks, which stamps refer to.
    public var regions: [String]

    public init(
        host: HistoryHost,
        seed: String? = nil,
        recording: String? = nil,
        topology: String? = nil,
        regions: [String]
    ) {
        self.host = host
        self.seed = seed
        self.recording = recording
        self.topology = topology
        self.regions = regions
    }

    /// Whether two files can be parts of one history; files that do not say it may be.
    func belongs(with other: HistoryHeader) -> Bool {
        guard self.host == other.host else { return false }
        if let seed, let otherSeed = other.seed, seed != otherSeed { return false }
        guard let recording, let otherRecording = other.recording else { return true }
        return recording == otherRecording
    }
}

/// Why a history cannot be read.
public struct HistoryError: Error, Equatable, Sendable, CustomStringConvertible {
    /// Counted from one.
    public var line: Int
    /// What was expected, and what stood there.
    public var message: String

    public init(line: Int, _ message: String) {
        self.line = line
        self.message = message
    }

    public var description: String { "line \(self.line): \(self.message)" }
}
