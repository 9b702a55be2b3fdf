import HTTP
public import JSON

extension NodeAPI {
    public static let archive = Route<BackupArchiveRequest, BackupArchiveStatus>(
        .post,
        "/_atoll/archive",
        "Brings an archive up to a restore time."
    )
    public static let copy = Route<BackupCheckpointRequest, Acknowledgment>(
        .post,
        "/_atoll/copy",
        "Writes a checkpoint to the backup store."
    )
    public static let reloadKeys = Route<NoParameters, Acknowledgment>(
        .post,
        "/_atoll/keys",
        "Rereads the KMS keys."
    )
    public static let logFinalStates = Route<NoParameters, Acknowledgment>(
        .post,
        "/_atoll/finals",
        "Appends final states to the apply log."
    )

    public struct BackupArchiveRequest: ControlAPIMessage {
        public var archive: UInt64 = 0
        /// The restore time, in nanoseconds since 1970.
        public var moment: UInt64 = 0
        public init() {}
    }

    public struct BackupArchiveStatus: ControlAPIMessage {
        public var node = ""
        /// The catalog's version.
        public var version: UInt64 = 0
        public var partitions: [UInt64] = []
        /// The partitions that are archived up to the requested time.
        public var held: [UInt64] = []
        public var failure: String?
        @OmitIfNil public var lacksQuorum: Bool?
        public init() {}
    }

    public struct BackupCheckpointRequest: ControlAPIMessage {
        public var archive: UInt64 = 0
        public var copy: UInt64 = 0
        public init() {}
    }
}
