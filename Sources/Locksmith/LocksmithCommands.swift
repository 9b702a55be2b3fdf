public import CommandKit

/// The commands that hand out keys, explain and suggest policies, and read the audit trail.
public enum LocksmithCommands {
    public static let all = CommandSpec.all(in: [keys, policies, audit].joined(separator: "\n\n"))

    private static let common = CommonOptions.clusterAndJSON
    private static let cluster = CommonOptions.cluster
    private static let context =
        "--context KEY=VALUE: a key for conditions, such as a web identity's; may be repeated"
    private static let filters = """
        --as WHO: only the calls of this user, role or access key
        --since DURATION: only those within this time, such as 10m
        """

    private static let keys = """
        keys: who may ask a cluster that checks signatures, and under which policies
        \(common)
        $ atoll keys # users, roles and sessions; never their secrets

        key add: make a user or a role, or say anew all that one has; a user's key stays
        ~ keys add
        NAME: of the user or the role
        --policy FILE: an IAM policy; may be repeated (without one nothing is allowed)
        --boundary FILE: a permissions boundary
        --role: a role, whose sessions "atoll key env" begins
        --tag KEY=VALUE: for aws:PrincipalTag; may be repeated
        \(context)
        --account ID: of another account, which a table's own policy must let in too
        \(cluster)
        $ atoll key add alice --policy own-items.json # a user
        $ atoll key add reader --role --policy read.json # a role

        key env: print credentials for a shell: a user's, or those of a new session of a role
        ~ keys env
        [NAME]: a user or a role (default: root, who needs no policy)
        --session NAME: what the session is called (default atoll)
        --for DURATION: how long the session lasts (default 1h)
        --policy FILE: a session policy, which narrows the role's; may be repeated
        \(context)
        \(cluster)
        --json: print JSON, as credential_process of an AWS profile takes it
        $ atoll key env alice # for eval
        $ atoll key env reader --for 15m --json # a session

        key remove: take away a user, or a role with its sessions; of root, its key
        ~ keys remove
        NAME: whom
        \(cluster)
        $ atoll key remove alice # her next request is refused

        key load: put a file of keys, users and roles in place of all that there are
        ~ keys load
        FILE: as docs/how-to/security.md describes it
        \(cluster)
        $ atoll key load team.json # the same people in every run

        key rotate: have all files that are made from now on encrypted under a new key
        ~ keys rotate
        \(cluster)
        $ atoll key rotate # where the topology says at-rest: encrypted
        """

    private static let policies = """
        policy explain: name the statement that has decided, and why each other one has not
        [CALL]: an operation that is judged and not sent (default: the latest refused call)
        [JSON]: its request, or a file that has it
        --as WHO: a user, a role or an access key; needed with an operation
        --region REGION: where (default: the cluster's default region)
        \(common)
        = it is allowed
        = it is refused, or nothing could be explained
        $ atoll policy explain # why the latest AccessDeniedException came
        $ atoll policy explain Scan scan.json --as alice # whether she could

        policy suggest: write the least policy that allows the calls of the audit trail
        \(filters)
        \(cluster)
        $ atoll policy suggest --as alice # of what she has called
        """

    private static let audit = """
        audit: who has called what, from the cluster's trail of CloudTrail records
        \(filters)
        --table TABLE: only the calls on this table
        --operation NAME: only these, such as DeleteTable
        --errors: only those that were refused or have failed
        --limit N: so many of the latest (default 50; with --json all)
        ~ --last
        \(cluster)
        --json: print the records themselves, a line each
        $ atoll audit --errors # who was turned away, and why
        $ atoll audit --table orders --since 10m --json # for jq
        """

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        let house = try House(named: command.value("--cluster"))
        let keys = KeysCommand(house: house, command: command, console: console)
        let audit = AuditCommand(house: house, command: command, console: console)
        switch command.spec.name {
        case "keys": try keys.list()
        case "key add": try keys.add(command.positionals[0])
        case "key env": try keys.printCredentials(of: command.positional(0))
        case "key remove": try keys.remove(command.positionals[0])
        case "key load": try keys.load(command.positionals[0])
        case "key rotate": try keys.rotate()
        case "audit": try audit.list()
        case "policy suggest": try audit.suggest()
        default:
            return try ExplainCommand(house: house, command: command, console: console).run()
        }
        return ExitCode.done
    }
}
