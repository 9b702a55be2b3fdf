public import CommandKit
import OperatingSystem

/// The commands that back up, restore, export, import and delete tables.
public enum DataTransferCommands {
    public static let all = CommandSpec.parse([backups, transfers].joined(separator: "\n\n"))

    private static let common = CommonOptions.clusterAndJSON

    private static let backups = """
        backup create: create an on-demand backup of a table
        TABLE: the table
        --name NAME: backup name (default: the table name and the time)
        --region REGION: region to back up (default: the first that has the table)
        \(common)
        $ atoll backup create orders --name before-the-release # for "atoll backup restore --from"
        $ atoll backup create orders --region eu-west-1 # back up that region's replica

        backup on: enable point-in-time recovery (PITR) for a table
        TABLE: the table
        --days N: retention period, 1 to 35 (default 35)
        --region REGION: only this region (default: every region that has the table)
        \(common)
        $ atoll backup on orders # enable PITR in every region
        $ atoll backup on orders --days 7 --region eu-west-1 # also changes the retention period

        backup off: disable point-in-time recovery (PITR) and delete its recovery data
        TABLE: the table
        --region REGION: only this region (default: every region that has the table)
        \(common)
        $ atoll backup off orders # on-demand backups are kept

        backup delete: delete a backup
        BACKUP: its name, ID or ARN
        \(common)
        $ atoll backup delete before-the-release # "atoll backups" lists them

        backups: list PITR windows, backups, their disk usage, and recent jobs
        [TABLE]: one table (default: all)
        --region REGION: only this region (default: every region)
        \(common)
        $ atoll backups # includes the latest restores, exports and imports
        $ atoll backups orders --json # for scripts

        backup restore: restore a table to a point in time, or from a backup, as a new table
        [TABLE]: the source table; optional with --before-conflict or --from
        --to TIME: restore time, such as 10:42:07, "2026-12-24 18:00", "5m ago" or now
        --before-conflict ID: restore to just before both writes of a conflict, such as c17
        --from BACKUP: a backup's name, ID or ARN
        --name NAME: name of the new table (default: TABLE-restored)
        --region REGION: source region (default: the first that covers the restore time)
        --target-region REGION: region of the new table (default: the source region)
        --with-replicas: add replicas in all current regions of the source table
        --replica REGION: add a replica in this region; may be repeated
        \(common)
        $ atoll backup restore orders --to 10:42:07 # creates orders-restored; orders is unchanged
        $ atoll backup restore orders --to "5m ago" --name orders-2 --with-replicas # a global table
        $ atoll backup restore --before-conflict c17 # the table before either write
        $ atoll backup restore --from before-the-release --target-region eu-west-1 # cross-region
        """

    private static let transfers = """
        table export: export a table at one point in time to a file, folder or bucket
        TABLE: the table
        [DESTINATION]: FILE, FILE.gz, -, FOLDER/ or s3://BUCKET/PREFIX (default: TABLE.jsonl)
        --format FORMAT: dynamodb-json or ion; for files also json or csv (default: by extension)
        --at TIME: export time, in the formats of "atoll backup restore" (default: now)
        --since TIME: only items changed since this time, with old and new images
        --region REGION: source region (default: the first that has the table)
        --escape-formulas: in CSV, put ' before text that a spreadsheet would evaluate
        --force: replace the file if it exists
        \(common)
        $ atoll table export music # writes music.jsonl, which "atoll table import" reads
        $ atoll table export music songs.csv # CSV, for a spreadsheet
        $ atoll table export music - --format json # plain JSON, for a pipe
        $ atoll table export music s3://lake/music --since "1h ago" # in DynamoDB's export layout

        table import: create a table from JSON lines, CSV, an SQLite database or an SQL dump
        FILE: a file (plain, gzip, zstd or zip), an export folder, or - for standard input
        --name NAME: name of a new table (default: that in a batch file, or the file name)
        --into TABLE: write the items to this existing table instead
        --key COLUMN[,COLUMN]: partition key and sort key (default: the primary key, or a guess)
        --dry-run: report the rows that would be rejected; import nothing
        --write-mapping FILE: save the proposed mapping for editing and exit; - prints it
        --mapping FILE: use this mapping of keys, indexes and types; start from --write-mapping
        --from NAME: the table or member of a JSON file that has the items; . for the outer object
        --rows-only: ignore SQL statements that change rows, and the conditions of put requests
        --format FORMAT: json, dynamodb-json, csv, sqlite, sqlite-dump, postgres, mysql or sql
        --delimiter CHARACTER: CSV delimiter, or "tab" (default: detected)
        --no-header: the first CSV row is data; columns are named column1, column2 and so on
        --skip-rows N: lines before the CSV header; 0 if it is the first (default: detected)
        --quote STYLE: double if quotes enclose CSV fields, none if they are text
        --spaces MODE: trim or keep spaces around CSV fields (default: trim if the header has them)
        --decimal SEPARATOR: point for CSV numbers such as 1,200.5, or comma for 1.200,5
        --null TEXT[,TEXT]: CSV fields that mean a missing value, such as NULL,NA
        --unescape-formulas: remove the ' that "atoll table export --escape-formulas" adds
        \(ParsedCommand.encodingOption)
        --region REGION: target region (default: the first)
        \(common)
        $ atoll table import songs.csv --key artist,title # a new table "songs"
        $ atoll table import more.jsonl.gz --into songs # items with the same keys are replaced
        $ atoll table import put-item.json # goes into the table that its requests name
        $ atoll table import shop.sql --write-mapping shop.yaml # from primary and foreign keys
        $ atoll table import shop.sql --mapping shop.yaml # use the edited mapping
        = every row was imported
        = the import failed or was interrupted
        = some rows were rejected or had duplicate keys; the rest were imported

        table delete: delete a table with all of its replicas, and wait until it is gone
        TABLE: the table
        --region REGION: delete only this region's replica
        \(common)
        $ atoll table delete orders # rejected if a replica has deletion protection
        $ atoll table delete orders --region eu-west-1 # the other regions keep the table
        """

    public static func run(_ command: ParsedCommand, _ console: Console) -> Int32 {
        let reporter = CommandReporter(command, console)
        // Cleanup must also run after a closed pipe or a termination signal.
        _ = signal(SIGPIPE, SIG_IGN)
        do throws(ClusterError) {
            return try InterruptSignal.withHandler(also: [SIGTERM]) { () throws(ClusterError) in
                try self.run(command, reporter)
            }
        } catch {
            reporter.printError(error)
            return ExitCode.failed
        }
    }

    private static func run(_ command: ParsedCommand, _ reporter: CommandReporter)
        throws(ClusterError) -> Int32
    {
        guard command.spec.verb != "import" else {
            var importer = try ImportCommand(command, reporter)
            return try importer.run()
        }
        let context = try DataCommandContext(command, reporter)
        switch command.spec.name {
        case "backup create": try BackupCommand(context: context).createBackup()
        case "backup on": try BackupCommand(context: context).setPITR(enabled: true)
        case "backup off": try BackupCommand(context: context).setPITR(enabled: false)
        case "backup delete": try BackupCommand(context: context).deleteBackup()
        case "backups": try BackupCommand(context: context).listBackups()
        case "backup restore": try RestoreCommand(context: context).run()
        case "table delete": try DeleteTableCommand(context: context).run()
        default: try ExportCommand(context).run()
        }
        return ExitCode.success
    }
}
