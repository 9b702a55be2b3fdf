public import CommandKit

/// The commands that need no cluster: they judge histories, and make them.
public enum LaboratoryCommands {
    public static let all = Self.experiments + Self.specs

    private static let experiments = CommandSpec.all(
        in: """
            run: break a cluster while a program uses it, measure, and give a verdict
            ~ agree
            [EXPERIMENT]: a file, a template of AWS FIS, or a name under scripts/experiments/ \
            (default: a region falls silent for 30 s)
            -- PROGRAM …: what uses the cluster, in place of the file's program
            --cluster NAME: a cluster that runs with a record (default: one of its own)
            --expect LIMIT: in place of the file's: such as "unavailable < 5s"; may be repeated
            --wait: let the program end by itself, also after everything is healed
            --minute DURATION: of a template: how long its minutes take, such as 2s
            --region REGION: of a template: where it is started (default: as its ARNs say)
            --time FACTOR: in place of the file's: long rules run so much faster, such as x1000
            --consistency KIND: of its tables: eventual, strong, or both side by side
            --repeat N: so many runs, to tell habit from luck
            --simulate: in virtual time; for experiments with a load
            --seeds A..B: simulated runs with these seeds; the first that fails is made small
            --no-shrink: with --seeds: it is not
            --both: simulated and real, side by side
            --json: print the report as JSON for programs
            $ atoll run -- npm test # what if the region that it uses most fell silent?
            $ atoll run lose-a-region -- python3 shop.py # an experiment that Atoll brings
            $ atoll run template.json --minute 2s # a template of AWS FIS, in a hurry
            $ atoll run nightly.yaml --repeat 5 # one of your own, five times
            $ atoll run lose-a-region --seeds 1..200 # two hundred times, in virtual time
            $ atoll run strong-or-fast --consistency both # what strong tables buy, and cost
            $ atoll run step-in-load # what a step in load costs until auto scaling follows
            = every expectation held
            = one did not
            = undecided: nothing was measured that could tell

            report: a run's report again, or one of a cluster that was broken by hand
            [RUN]: such as lose-a-region, or lose-a-region-3 (default: the latest)
            --since DURATION: of the running cluster: what happened within this time
            --expect LIMIT: with --since: such as "lost = 0"; may be repeated
            \(CommonOptions.cluster)
            --json: print the report as JSON for programs
            $ atoll report # the latest run
            $ atoll report --since 10m --expect "lost = 0" # what did I just do to it?
            = every expectation held
            = one did not
            = undecided

            cost: what the traffic would cost a month on AWS, and which capacity mode is cheaper
            [RUN]: such as lose-a-region, or lose-a-region-3 (default: the cluster that runs)
            --since DURATION: within this time, idle or not (default: first to last request)
            --prices FILE: Atoll's form or AWS's offer file, over the built-in ones; may be repeated
            \(CommonOptions.clusterAndJSON)
            $ atoll cost # by table, region and index, and in each mode and class
            $ atoll cost nightly # of the latest run of an experiment
            $ atoll cost --since 10m --prices index.json # at the prices of today

            demo: show colleagues what happens between regions, on a cluster of its own
            [NAME]: of a demonstration (default: list them)
            --auto: go on without keys, in time to read, as for a recording
            (--pace PERCENT): of the time that a reader gets
            $ atoll demo # what there is to see
            $ atoll demo lost-update # acknowledged, and gone

            table create: make your own tables: from "describe-table", CloudFormation, SAM, CDK
            ~ tables create
            FILE…: what "aws dynamodb describe-table" prints, or a template
            --parameter NAME=VALUE: a parameter of the template; may be repeated
            --regions REGION,REGION: where they are to be (default: as the files say, or all)
            \(CommonOptions.clusterAndJSON)
            $ atoll table create orders.json # as it is on AWS: keys, indexes, replicas
            $ atoll table create template.yaml --parameter Stage=dev # all tables of a stack
            """
    )

    private static let scenario = """
        --for DURATION: virtual time under faults (default 1m)
        --rate N: operations per virtual second (default: drawn)
        --reads PERCENT: share of reads, half of them strong (default: drawn)
        --shape RxN: R equal regions of N nodes, instead of a topology
        --faults LIST: swarm (default), none, or kinds: crash,freeze,…
        --tables WHAT: beside items: swarm (default), plain, full, churn, again
        --requests WHAT: several items: swarm (default), single, wide, transactions, statements
        --wild: also up to ten regions, any number of copies, large items, ambushes, reboots
        --splits: partitions are split and merged in every seed, not only in some
        --throttles: capacity runs out in every seed, not only in some
        --backups: tables are archived and restored in every seed, not only in some
        --caches: clients ask through DAX caches, whose nodes break too
        --strong: the table is strongly consistent over three regions
        --denials: regions lose their permission to replicate, and get it back in time
        --situation NAME: a rare coincidence in every seed: refill, backlog, poison, …
        """

    private static let specs = CommandSpec.all(
        in: """
            sim: run whole clusters in virtual time, from seeds, with faults
            [TOPOLOGY]: a file, or a name under topologies/ (default: drawn)
            --seed N: run this seed (default 1)
            --seeds A..B: run these seeds; stop at the first that is wrong
            --jobs J: in so many processes at once
            \(scenario)
            --keep-going: do not stop at a seed that is wrong
            --check WHAT: all (default), history (no invariants), none
            --json: print an object for every seed, for programs
            --trace: print a line for every event
            --draw: draw who told whom what at the end of a run
            --record FOLDER: write down what clients ask and replicas do, for "atoll history check"
            ~ --history
            --shrink: make a failing seed small, and tell its story
            --output FILE: where --shrink writes (default seed-N.json)
            --replay FILE: run a scenario that --shrink wrote
            --bug NAME: with one of the zoo's bugs in the core
            --zoo: find every bug of the zoo; say what caught it
            --placement NODES: only the ring of so many nodes: balance and moves beside theory
            --scale RxN: what R regions of N nodes cost in messages and memory, step by step
            --replicas N: with --scale: regions of the table that is written to (default: all)
            --idle N: with --scale: so many more tables in the first region
            --stride N: run only every Nth of the seeds
            (--worker): print records for a parent process
            $ atoll sim --seeds 1..100 --jobs 2 # a hundred clusters, two at a time
            $ atoll sim three-regions --for 10m --rate 100 # a topology's own links
            $ atoll sim --seed 17 --trace # every event of one seed
            $ atoll sim --seed 17 --faults crash,freeze # only these faults
            $ atoll sim --seed 17 --shrink --jobs 2 # the smallest failure like it
            $ atoll sim --zoo # are seeded bugs found?

            replay: watch a run that is over: one that was kept, or one of a seed
            [RUN]: such as lose-a-region, or lose-a-region-3 (default: the latest); with --seed: a \
            topology
            --seed N: run this seed, as "atoll sim" does, with every message
            \(scenario)
            --check WHAT: all (default), history: go on when an invariant is broken
            --bug NAME: with one of the zoo's bugs in the core
            --output FILE: write the page with the film, as one HTML file
            ~ --save
            (--worker): print the film for a parent process
            $ atoll replay lose-a-region # the latest run of an experiment
            $ atoll replay --seed 17 # a simulated cluster: every message, every replica
            $ atoll replay --seed 4 --for 10s --bug acknowledged-before-commit # see a bug happen
            $ atoll replay --seed 17 --output seed-17.html # a file to send to somebody

            history check: judge a history: linearizable, last writer wins, sessions, staleness
            ~ check
            RECORDING: a folder that "atoll up --record" or "atoll sim --record" wrote, or a file
            [MORE…]: other files that are parts of the same history
            --linearizable: each key of a region is one register
            --across-regions: each key is one register over all regions, as in a strong table
            --transactions: those of a region fit one order, or the circle is shown
            --lww: replicas converge to the greatest stamp, and nothing is lost
            --sessions: clients read their own writes, and never backwards
            --pages: queries and scans show each item once, in order, without a gap
            --strict: sessions hold for eventually consistent reads, too
            --staleness DURATION: no read is further behind than this
            --json: print JSON for programs
            $ atoll history check monday # all that the recording allows
            $ atoll history check monday --staleness 1s # also: no read is more than 1 s behind
            $ atoll history check monday --lww --json # some checks, for a program
            $ atoll history check monday --across-regions # did it behave like a strong table?
            $ atoll history check monday/clients.jsonl # without what the replicas say
            """
    )

    public static func run(
        _ command: ParsedCommand,
        _ console: Console,
        version: String
    ) throws -> Int32 {
        switch command.spec.name {
        case "report":
            return try ReportCommand(command: command, console: console, version: version).run()
        case "cost": return try CostCommand(command: command, console: console).run()
        case "table create": return try TablesCommand.run(command, console)
        case "run":
            if let code = try DayCommand.run(command, console) { return code }
            return try RunCommand.run(command, console, version: version)
        case "demo": return try DemoCommand.run(command, console)
        case "sim": return try SimCommand.run(command, console)
        case "replay": return try ReplayCommand(command: command, console: console).run()
        default: return try CheckCommand.run(command, console)
        }
    }
}
