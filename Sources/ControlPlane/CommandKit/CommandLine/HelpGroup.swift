/// The commands for one task, which help lists under one heading.
struct HelpGroup {
    var heading: String
    /// The commands that `atoll --help` describes.
    ///
    /// Only these may be verbs without a noun.
    var featured: [(name: String, summary: String)] = []
    /// The first words of the remaining commands, which `atoll --help` only names.
    var others: [String]

    /// The first words of all commands in the group, in display order.
    var words: [String] { self.featured.map(\.name) + self.others }

    /// All groups.
    ///
    /// `atoll --help` prints one line per group and one per featured command.
    static let all = [
        HelpGroup(
            heading: "Run a cluster",
            featured: [
                ("up", "start a cluster: three regions, nine nodes"),
                ("down", "stop the cluster and keep its data"),
                ("status", "show regions, nodes, tables, leaders and active faults"),
                ("local", "replace DynamoDB Local: one node, with the same flags"),
            ],
            others: ["top", "ring", "load", "cluster", "region", "node", "topology", "agent"]
        ),
        HelpGroup(
            heading: "Test and measure",
            featured: [
                ("init", "write a first experiment for the application in this folder"),
                ("run", "inject faults while your program runs; measure RPO and RTO"),
                ("exec", "run a command against a temporary cluster"),
                ("explore", "find bugs by rerunning your tests with one fault at a time"),
                ("demo", "play a short demo of multi-region behavior"),
            ],
            others: ["example", "report", "replay", "cost", "sim", "campaign", "history"]
        ),
        HelpGroup(
            heading: "Inject faults",
            featured: [
                ("fault", "inject a fault: region outage, network partition, clock skew, …"),
                ("heal", "remove a fault and verify recovery"),
            ],
            others: ["faults", "pending", "deliver", "route"]
        ),
        HelpGroup(
            heading: "Watch replication",
            others: ["lag", "diff", "conflicts", "transactions", "requests"]
        ),
        HelpGroup(
            heading: "Work with data",
            others: ["tables", "table", "sql", "snapshots", "snapshot", "backups", "backup"]
        ),
        HelpGroup(
            heading: "Use streams and alarms",
            others: ["streams", "stream", "triggers", "trigger", "alarms", "alarm"]
        ),
        HelpGroup(
            heading: "Check capacity and caches",
            others: ["capacity", "partitions", "partition", "dax"]
        ),
        HelpGroup(heading: "Control access", others: ["keys", "key", "policy", "audit"]),
        HelpGroup(heading: "About Atoll", others: ["version", "operations", "completion"]),
    ]

    /// All groups, followed by one for any of `commands` that no group names.
    static func allGroups(for commands: [CommandSpec]) -> [HelpGroup] {
        let grouped = Set(self.all.flatMap(\.words))
        let rest = commands.nouns.filter { !grouped.contains($0) }
        return self.all + (rest.isEmpty ? [] : [HelpGroup(heading: "Other", others: rest)])
    }
}
