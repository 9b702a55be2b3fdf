public import Primitives

/// What ``Backups`` knows of its cluster.
public struct BackupSettings: Equatable, Sendable {
    /// The path of the vault.
    public var vault: String
    public var regions: [String]
    /// How long states that pass last at least.
    public var delay: Nanoseconds = 0
    /// Of one archive.
    public var bytesMax: UInt64 = 4 << 30
    /// What an incremental export spans at least.
    public var exportPeriod = BackupLimits.exportPeriods.lowerBound
    /// What is under a key that cannot be used is neither read nor restored.
    public var keys = KeyBook()

    public init(vault: String, regions: [String]) {
        self.vault = vault
        self.regions = regions
    }

    /// Without a delay nothing waits, not even for a clock that was set back.
    func hasDelayPassed(since time: WallTime, at now: WallTime) -> Bool {
        self.delay == 0 || now >= time.after(self.delay)
    }

    func folder(archive id: UInt64, in region: String) -> String {
        "\(self.folder(of: region))/archives/\(id)"
    }

    func folder(backup id: UInt64, in region: String) -> String {
        "\(self.folder(of: region))/backups/\(id)"
    }

    /// Within the vault, whatever a stranger's snapshot calls a region.
    private func folder(of region: String) -> String {
        self.vault + "/" + (PlainName.isOne(region) ? region : "_")
    }
}

/// Every bound and every time.
enum BackupLimits {
    static let day = Nanoseconds.seconds(86_400)

    // The service's.
    static let recoveryDays: UInt64 = 35
    static let systemBackupLife = 35 * Self.day
    static let tokenLife = Nanoseconds.seconds(8 * 3_600)
    static let workLife = 90 * Self.day
    static let exportPeriods = Nanoseconds.seconds(900)...Self.day
    /// Under way in a region; of bulk operations for each tier.
    static let restoresMax = 50
    static let importsMax = 50
    static let exportsMax = 300
    static let bulksMax = 5

    // Atoll's.
    /// The largest ID that is read from a file; as nanoseconds it must not overflow.
    static let idMax = UInt64.max / 2_000
    /// The number of unidentified folders that a start lists.
    static let unknownFoldersShownMax = 10
    /// In a region.
    static let backupsMax = 1_000
    /// Nobody can delete these, so the oldest of a region expire early.
    static let systemBackupsMax = 100
    /// Of each kind, of all regions.
    static let endedWorksMax = 200
    /// Of a request, which is kept to be described.
    static let requestBytesMax = 256 << 10
    /// At once: restores, exports, imports and bulk operations; as many backups; as many jobs
    /// that look after archives.
    static let jobsMax = 4
    /// So often a job may fail for reasons that pass.
    static let failuresMax = 5
    /// How long an answer waits for a copy.
    static let patience = Nanoseconds.seconds(8)
    /// Before what was not answered is asked again; a little less than the host's tick.
    static let pause = Nanoseconds.milliseconds(900)
    /// Between two jobs that drop what is too old of an archive.
    static let tendInterval = Nanoseconds.seconds(60)
    /// So long a table may lack its archive before it is given another.
    static let lossPatience = Nanoseconds.seconds(10)
}
