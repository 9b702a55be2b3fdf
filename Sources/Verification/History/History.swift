/// The client requests, responses and replica actions that are the checkers' only input.
///
/// To record one, intern names with `names.internKey(_:table:)` and `names.internWrite(_:)`, then
/// append an `.invoke` event and its completion for each operation.
///
/// Names of keys, writes, nodes and texts are interned in ``HistoryStringTable``, so an event is a
/// small plain value. ``HistoryWriter`` and ``HistoryReader`` convert events to JSON lines and
/// back. Events are in the order in which one observer saw them, and times never decrease.
public struct History: Sendable {
    public var header: HistoryHeader
    public var names: HistoryStringTable
    public var events: [HistoryEvent] = []

    public init(header: HistoryHeader) {
        self.header = header
        self.names = HistoryStringTable(regions: header.regions)
    }

    public mutating func append(_ event: HistoryEvent) {
        if case .regions(let change) = event { self.names.regions = change.regions }
        self.events.append(event)
    }

    /// Parses a complete history.
    ///
    /// - Throws: An error for the first malformed line.
    public init(parsing bytes: [UInt8]) throws(HistoryError) {
        var reader = HistoryReader()
        var events: [HistoryEvent] = []
        try reader.parseChunk(bytes) { (event, _) throws(HistoryError) in events.append(event) }
        try reader.finish { (event, _) throws(HistoryError) in events.append(event) }
        self.header = reader.header
        self.names = reader.names
        self.events = events
    }

    /// The history as JSON lines.
    public func encoded() -> [UInt8] {
        var writer = HistoryWriter(header: self.header)
        for event in self.events { writer.appendEvent(event, names: self.names) }
        return writer.takeBytes()
    }
}

/// The kind of process that recorded a history, which determines its clock.
public enum HistoryRecorderKind: String, Sendable {
    /// Times are virtual.
    case simulation
    /// Times come from the machine's monotonic clock.
    case gateway
}

/// The first line of a history.
public struct HistoryHeader: Equatable, Sendable {
    /// The only format there is.
    public static let format: UInt64 = 1

    public var host: HistoryRecorderKind
    public var seed: String?
    /// An identifier shared by all files of one recording.
    public var recording: String?
    public var topology: String?
    /// The region names in rank order when the file began; ``History/names`` has the latest.
    public var regions: [String]

    public init(
        host: HistoryRecorderKind,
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

    /// Whether two files can be parts of one history, which is assumed if identifiers are missing.
    func isSameRecording(as other: HistoryHeader) -> Bool {
        guard self.host == other.host else { return false }
        if let seed, let otherSeed = other.seed, seed != otherSeed { return false }
        guard let recording, let otherRecording = other.recording else { return true }
        return recording == otherRecording
    }
}

/// Why a history cannot be read.
public struct HistoryError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The line number, starting at one.
    public var line: Int
    /// A description of the expected and the actual input.
    public var message: String

    public init(line: Int, _ message: String) {
        self.line = line
        self.message = message
    }

    public var description: String { "line \(self.line): \(self.message)" }
}
