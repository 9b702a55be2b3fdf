import Placement
public import Primitives
import YAML

/// Every bound of a topology, in one place; those of its text are in `YAMLParserOptions`.
public enum TopologyLimits {
    // MARK: The file

    /// The maximum number of errors reported for one file.
    public static let errorsMax = 50

    // MARK: The cluster

    public static let regionsMax = 32
    /// The maximum number of current and former regions, since a rank is one byte of a timestamp.
    static let ranksMax = 256
    /// The maximum number of current and former nodes, since each keeps an entry in every link
    /// table.
    static let nodeIDsMax = 1_024
    static let zonesPerRegionMax = 16
    public static let nodesPerRegionMax = 64
    public static let nodesMax = 256
    static let replicationFactorMax = PlacementLimits.replicasMax
    static let partitionsPerTableMax = 256
    public static let clusterNameBytesMax = 40
    static let regionNameBytesMax = 32
    static let zoneNameBytesMax = 8

    // MARK: Tables

    static let controlPlaneDelayMax: Nanoseconds = .seconds(3_600)
    static let expiryPeriods: ClosedRange<Nanoseconds> =
        .milliseconds(100)...(.seconds(86_400))
    static let streamTimes: ClosedRange<Nanoseconds> =
        .milliseconds(100)...(.seconds(7 * 86_400))
    /// A megabyte to a terabyte.
    static let streamBytes: ClosedRange<UInt64> = (1 << 20)...(1 << 40)
    static let splitBytes: ClosedRange<UInt64> = 1_024...(1 << 40)
    static let splitUnits: ClosedRange<Int> = 1...1_000_000_000
    static let splitTimes: ClosedRange<Nanoseconds> =
        .seconds(1)...(.seconds(365 * 86_400))
    static let collectionBytes: ClosedRange<UInt64> = 1_024...(10 << 30)

    // MARK: DAX

    /// A primary and ten replicas, as on AWS.
    public static let daxNodesMax = 11
    static let daxLifetimeMax: Nanoseconds = .seconds(365 * 86_400)
    static let daxBytes: ClosedRange<UInt64> = 1_000_000...64_000_000_000

    // MARK: The global endpoint

    /// Route 53 has intervals of 10 and 30 seconds; shorter ones make experiments short.
    static let checkTimes: ClosedRange<Nanoseconds> = .milliseconds(50)...(.seconds(3_600))
    static let checkThresholds = 1...10
    static let timeToLiveMax: Nanoseconds = .seconds(86_400)
    public static let weights = 0...255

    // MARK: Links and clocks

    public static let latencyMax: Nanoseconds = .seconds(60)
    static let roundTripMax: Nanoseconds = .seconds(120)
    public static let lossPerMillionMax: UInt32 = 900_000
    /// Bytes a second: 1 kbit/s to 1 Tbit/s.
    static let bandwidthRange: ClosedRange<UInt64> = 125...125_000_000_000
    public static let clockOffsetMax: Nanoseconds = .seconds(7 * 86_400)
    public static let driftPPMMax: Int32 = 100_000

    // MARK: Ports

    public static let ports: ClosedRange<Int> = 1_024...65_535
}
