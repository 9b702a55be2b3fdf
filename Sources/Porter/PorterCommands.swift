public import CommandKit
import Glibc

/// The commands that back tables up and bring them back, and carry items out and in.
public enum PorterCommands {
    public static let all = CommandSpec.all(in: [backups, transfers].joined(separator: "\n\n"))

    private static let common = CommonOptions.clusterAndJSON

    private static let backups = """
        backup create: keep a table as it is now, outside its nodes
        TABLE: the table
        --name NAME: of the backup (default: the table's, and the time)
        --region REGION: whose items (default: the first that has the table)
        \(common)
        $ atoll backup create orders --name before-the-release # for "atoll backup restore --from"
        $ atoll backup create orders --region eu-west-1 # as that region has it

        backup on: begin continuous backups, so that a table can be restored to any moment
        TABLE: the table
        --days N: how far back, 1 to 35 (default 35)
        --region REGION: only there (default: in every region that has it)
        \(common)
        $ atoll backup on orders # from now on, in every region
        $ atoll backup on orders --days 7 --region eu-west-1 # also changes the days

        backup off: end continuous backups; what they have kept is deleted
        TABLE: the table
        --region REGION: only there (default: in every region that has it)
        \(common)
        $ atoll backup off orders # backups on demand stay

        backup delete: delete a backup
        BACKUP: its name, its id or its ARN
        \(common)
        $ atoll backup delete before-the-release # "atoll backups" lists them

        backups: what can be restored, what that takes of the disk, and work under way or failed
        [TABLE]: one table (default: all)
        --region REGION: only there (default: every region)
        \(common)
        $ atoll backups # windows, backups, and the latest restores, exports and imports
        $ atoll backups orders --json # for programs

        backup restore: make a new table of what a table was at a moment, or of a backup
        ~ restore
        [TABLE]: the table; a conflict and a backup know theirs
        --to TIME: such as 10:42:07, "2026-12-24 18:00", "5m ago" or now
        --before-conflict ID: to just before both writes of a conflict, such as c17
        --from BACKUP: a backup's name, id or ARN
        --as NAME: of the new table (default: TABLE-restored)
        --region REGION: whose backups (default: the first that has the moment)
        --into REGION: where the new table is made (default: there)
        --with-replicas: then give it replicas in all regions that the table has now
        --replica REGION: then give it one there; may be repeated
        \(common)
        $ atoll backup restore orders --to 10:42:07 # as orders-restored; orders stays as it is
        $ atoll backup restore orders --to "5m ago" --as orders-2 --with-replicas # global again
        $ atoll backup restore --before-conflict c17 # as the first of the two writers found it
        $ atoll backup restore --from before-the-release --into eu-west-1 # in another region
        """

    private static let transfers = """
        table export: write all items, as of one moment, to a file, a folder or a bucket
        ~ export
        TABLE: the table
        [DESTINATION]: FILE, FILE.gz, -, FOLDER/ or s3://BUCKET/PREFIX (default: TABLE.jsonl)
        --format FORMAT: dynamodb-json or ion; in a file also json or csv (default: by its name)
        --at TIME: as it was then, written as for "atoll backup restore" (default: now)
        --since TIME: only what has changed since, with old and new images
        --where CONDITION: only these items: a filter expression with its values written out
        --select NAME,NAME: only these attributes
        --region REGION: whose items (default: the first that has the table)
        --force: replace the file if there is one
        \(common)
        $ atoll table export music # music.jsonl, which "atoll table import" takes back as it was
        $ atoll table export music songs.csv --where "year < 1970 AND artist = 'Nina Simone'" # some
        $ atoll table export music - --format json --select artist,title # plain JSON, for a pipe
        $ atoll table export music s3://lake/music --since "1h ago" # as the service lays it out

        table import: make a table of JSON lines, CSV, an SQLite database or an SQL dump
        ~ import
        FILE: perhaps compressed by gzip or zstd; the folder of an export; - for a pipe
        --as NAME: of the new table (default: the file's)
        --into TABLE: put the items into this table instead, which is there
        --key COLUMN[,COLUMN]: partition key and sort key (default: the primary key, or a guess)
        --write-mapping FILE: only write the proposed mapping there, to be edited; - prints it
        --mapping FILE: go by this mapping; docs/how-to/imports.md
        --dry-run: read all and tell what would be refused; import nothing
        --format FORMAT: json, dynamodb-json, csv, sqlite, sqlite-dump, postgres or mysql
        --delimiter CHARACTER: of CSV, or "tab" (default: as in the first line)
        --region REGION: where (default: the first)
        \(common)
        $ atoll table import songs.csv --key artist,title # a new table "songs"
        $ atoll table import more.jsonl.gz --into songs # items with the same keys are replaced
        $ atoll table import shop.sql --write-mapping shop.yaml # from its keys and references
        $ atoll table import shop.sql --mapping shop.yaml # after it was edited
        = every row is an item
        = it failed, or was interrupted
        = some rows were refused, or had the key of another; the rest is imported
        """

    public static func run(_ command: ParsedCommand, _ console: Console) -> Int32 {
        let voice = Voice(command, console)
        // What was begun is cleared away, also when a reader has gone or somebody ends this.
        _ = signal(SIGPIPE, SIG_IGN)
        do throws(ClusterError) {
            return try Interrupt.whileCaught(also: [SIGTERM]) { () throws(ClusterError) in
                try self.run(command, voice)
            }
        } catch {
            voice.fail(error)
            return ExitCode.failed
        }
    }

    private static func run(_ command: ParsedCommand, _ voice: Voice) throws(ClusterError) -> Int32
    {
        guard command.spec.verb != "import" else { return try ImportCommand(command, voice).run() }
        let errand = try Errand(command, voice)
        switch command.spec.name {
        case "backup create": try BackupCommand(errand: errand).create()
        case "backup on": try BackupCommand(errand: errand).setContinuous(true)
        case "backup off": try BackupCommand(errand: errand).setContinuous(false)
        case "backup delete": try BackupCommand(errand: errand).delete()
        case "backups": try BackupCommand(errand: errand).list()
        case "backup restore": try RestoreCommand(errand: errand).run()
        default: try ExportCommand(errand).run()
        }
        return ExitCode.done
    }
}
