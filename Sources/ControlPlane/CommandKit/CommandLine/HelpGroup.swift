/// The commands for one task, which help lists under one heading.
struct HelpGroup {
    var heading: String
    /// The commands that `atoll help` describes.
    var featured: [(name: String, summary: String)] = []
    /// The first words of the remaining commands, which only `atoll help all` lists.
    var others: [String]

    /// The first words of all commands in the group, in display order.
    var words: [String] { self.featured.map(\.name) + self.others }

    /// All groups, starting with Atoll's three uses.
    ///
    /// `atoll help` must fit one screen: at most 15 featured commands, in 30 lines.
    static let all = [
        HelpGroup(
            heading: "Launch a cluster",
            featured: [
                ("up", "start a cluster; by default, three regions of three nodes"),
                ("env", "print the variables that point AWS SDKs at the cluster"),
                ("status", "show regions, nodes, tables and active faults"),
                ("logs", "print the logs of the cluster's processes"),
                ("down", "stop the cluster and keep its data"),
                ("exec", "run a command against a temporary cluster"),
            ],
            others: ["local", "top", "ring", "cluster", "region", "node", "topology", "agent"]
        ),
        HelpGroup(
            heading: "Run chaos and failover experiments",
            featured: [
                ("fault", "inject a fault: region outage, network partition, clock skew, …"),
                ("heal", "remove a fault, and print your clients' downtime and lost writes"),
                ("init", "write a first experiment for the application in this folder"),
                ("test", "test your application in every way, and write its sign-off"),
                ("run", "inject faults while your program runs; measure RPO and RTO"),
                ("explore", "find bugs by rerunning your tests with one fault at a time"),
            ],
            others: ["faults", "load", "route", "report", "replay", "example", "campaign"]
        ),
        HelpGroup(
            heading: "Demonstrate consistency",
            featured: [
                ("demo", "play a short demo, such as a lost update or a stale read"),
                ("play", "pause, rewind and change a simulated cluster in the browser"),
                ("conflicts", "list the writes that last writer wins has discarded"),
            ],
            others: ["lag", "diff", "pending", "deliver", "transactions", "history"]
        ),
        HelpGroup(
            heading: "Work with data",
            others: [
                "tables", "table", "sql", "requests", "snapshots", "snapshot", "backups", "backup",
            ]
        ),
        HelpGroup(
            heading: "Use streams and alarms",
            others: ["streams", "stream", "triggers", "trigger", "alarms", "alarm"]
        ),
        HelpGroup(
            heading: "Check capacity, cost and caches",
            others: ["capacity", "cost", "partitions", "partition", "dax"]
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
