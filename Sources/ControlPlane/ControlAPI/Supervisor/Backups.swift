import HTTP
public import JSON

extension SupervisorAPI {
    public static let backups = Route<BackupList.Request, BackupList>(
        .get,
        "/v1/backups",
        "Lists PITR windows, backups, and backup, restore, export and import jobs."
    )
    public static let deleteBackup = Route<BackupDeletionRequest, Acknowledgment>(
        .post,
        "/v1/backups/delete",
        "Deletes an on-demand backup of a region that was removed."
    )
}

public struct BackupDeletionRequest: ControlAPIMessage {
    public var arn = ""
    public init() {}
}

/// Each list has the oldest entry first; times are in nanoseconds since 1970.
public struct BackupList: ControlAPIMessage {
    public var vault = ""
    public var limitBytes: UInt64 = 0
    public var windows: [RestoreWindow] = []
    public var backups: [Backup] = []
    public var jobs: [Job] = []
    /// The folder that holds the buckets, unless `s3` is the address of a server.
    public var buckets = ""
    public var s3: String?
    public init() {}

    public struct Request: ControlAPIMessage {
        @OmitIfNil public var table: String?
        @OmitIfNil public var region: String?
        public init() {}
    }

    /// The times to which one region can restore a table.
    public struct RestoreWindow: ControlAPIMessage {
        public var region = ""
        public var table = ""
        public var tableId = ""
        public var days = 0
        /// Nil until the base copy is complete.
        public var earliestNs: UInt64?
        public var latestNs: UInt64?
        public var trouble: String?
        public var folder = ""
        public var bytes: UInt64?
        public var copies: Int?
        /// `time`, `bytes` or `gap`.
        public var limitedBy: String?
        /// The number of requests that have enabled this window since the cluster started.
        @OmitIfNil public var enableCount: Int?
        public init() {}
    }

    public struct Backup: ControlAPIMessage {
        public var region = ""
        public var table = ""
        public var name = ""
        public var arn = ""
        public var type = ""
        public var status = ""
        public var momentNs: UInt64?
        public var expiresNs: UInt64?
        public var items: Int?
        public var bytes: UInt64?
        public var folder = ""
        /// The reasons why the backup may lack acknowledged writes.
        @OmitIfNil public var warnings: [String]?
        public init() {}
    }

    public struct Job: ControlAPIMessage {
        public var id = ""
        public var kind = ""
        public var region = ""
        public var table = ""
        public var arn = ""
        public var source: String?
        /// `waiting`, `running`, `done`, `failed` or `cancelled`.
        public var status = ""
        public var attempts = 0
        public var startedNs: UInt64?
        public var endedNs: UInt64?
        public var momentNs: UInt64?
        /// These two are the job's own reports, whose members depend on its kind.
        public var progress: JSONValue?
        public var result: JSONValue?
        public var failure: Failure?
        public init() {}
    }

    public struct Failure: ControlAPIMessage {
        public var code = ""
        public var message = ""
        public init() {}
    }
}
