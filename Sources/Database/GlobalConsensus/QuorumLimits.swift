public import Primitives

/// Every bound and interval of a region's voter, in one place.
public enum QuorumLimits {
    // MARK: Time

    /// How often a voter tells the other two that it lives.
    static let beat: Nanoseconds = .milliseconds(150)
    /// A way between two regions that has carried nothing for so long is gone around.
    static let detourAfter: Nanoseconds = .milliseconds(500)
    /// A region that was not heard for so long, by any way, is lost.
    public static let silence: Nanoseconds = .milliseconds(1_200)
    /// Consensus is timed for one region; between regions its clock runs so many times as slowly.
    static let slowdown: UInt64 = 3
    /// A region leads again what it is preferred for once it has answered promptly for so long.
    public static let returnDelay: Nanoseconds = .seconds(5)
    /// Promptly: a round trip and the wait for a beat.
    static let prompt: Nanoseconds = .milliseconds(800)
    /// How long a request waits for its entry: twice what another leader takes.
    public static let patience: Nanoseconds = .seconds(4)
    /// A region that has not been level with the log for so long lets nobody wait.
    static let lagMax: Nanoseconds = .seconds(3)
    /// What was submitted, or announced, and has shown no effect after this may be lost.
    static let doubtAfter: Nanoseconds = .seconds(1)

    // MARK: Sizes

    /// Requests that wait for one log in one region, and their bytes.
    public static let waitingMax = 8_192
    static let waitingBytesMax = 32 << 20
    /// Bytes of the writes of a batch that one entry takes.
    public static let batchBytes = 4 << 20
    /// Bytes of an entry's requests; with what is stored beside it, it is one entry of a partition.
    public static let entryBytesMax = 6 << 20
    /// With so many bytes committed and not applied a region takes no more entries.
    static let unappliedBytesMax = 16 << 20
    /// Appends on their way to a region: one for each turn of a long round trip.
    static let appendsInFlightMax = 1_024
}
