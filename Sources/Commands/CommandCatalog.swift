public import CommandKit

/// The commands that start a cluster, or ask its supervisor.
public enum CommandCatalog {
    public static let all = CommandSpec.all(
        in: [lifecycle, changes, observation, faults, outages, files].joined(
            separator: "\n\n"
        )
    )

    private static let clusterAndJSON = CommonOptions.clusterAndJSON
    private static let target = """
        TARGET: a region, a zone (us-east-1/a), a node, or "all"
        """
    private static let duration = "--for DURATION: heal by itself after this time, such as 30s"
    private static let force = "--force: with --wipe: lose partitions for good, if need be"

    private static let reshaped = """
        TABLE: the table
        --partition N: which one, as "atoll partitions" numbers them
        --key KEY: or the one that has this partition key, or partition key|sort key
        --index INDEX: of this global index instead
        --region REGION: where (default: the first that has the table)
        """

    private static let lifecycle = """
        up: start every node and the gateway, wait until each region serves
        [TOPOLOGY]: a file, or a name under topologies/ (default three-regions)
        --detach: run in the background and return once it serves
        (--detached): be what --detach waits for
        --attach: start no nodes: join those that agents keep on the topology's hosts
        --fresh: delete the data of an earlier run first
        --fresh-region REGION: only what this region had, such as a lost one; may be repeated
        --snapshot SNAPSHOT: begin with the data and the topology of a snapshot: a name or a file
        --trust: with --snapshot: let its triggers run the commands that it names
        --cluster NAME: name of the cluster (default: the topology's)
        --record FOLDER: write down what clients ask and replicas do, for "atoll history check"
        --listen ADDRESS: let others in, such as at 0.0.0.0 (default: this machine alone)
        --replication DELAY: changes wait so long before they are sent: aws, none, 400ms, \
        400ms+300ms
        --global-endpoint VALUE: one URL and one name for all regions: a policy, or a {mapping}
        --time FACTOR: rules of hours and days run so much faster, such as x1000
        --traces ADDRESS: send OpenTelemetry traces to a collector here, by OTLP over HTTP
        --trace-share PERCENT: of the requests whose clients have not decided it (default 100%)
        --die-with-parent: stop when standard input closes
        \(CommonOptions.offset)
        $ atoll up # three regions, nine nodes, in the foreground
        $ atoll up two-small --detach # a small cluster in the background
        $ atoll up one-region --cluster b --port-offset 1000 # beside another
        $ atoll up --snapshot bug-4711.tar.zst # the cluster that a colleague has saved
        $ atoll up three-hosts --attach # to nodes that run elsewhere: atoll agent --help
        $ atoll up --replication aws # as late as the real service
        $ atoll up --global-endpoint failover # with health checks, a name server and a proxy
        $ atoll up --time x1000 # streams are kept for 86 seconds, and not for a day
        $ atoll up --traces http://localhost:4318 # each request's way, in Jaeger or the like

        down: stop a cluster; its data stays for the next start
        \(CommonOptions.cluster)
        --all: every cluster of this directory
        $ atoll down # stop the running cluster

        cluster upgrade: restart the nodes one by one with another binary, while they serve
        ~ upgrade
        --binary FILE: the Atoll that they are to run, a later or an earlier one; needed
        --only TARGET: a region, a zone (us-east-1/a) or a node (default: all)
        \(clusterAndJSON)
        $ atoll cluster upgrade --binary .build/release/atoll # after a build
        $ atoll cluster upgrade --binary new/atoll --only us-east-1-a # try it on one node first
        $ atoll cluster upgrade --binary old/atoll # go back
        = they run it, and have caught up
        = it was refused, or stopped at a doubt
        """

    private static let outcomes = """
        = done, and proved
        = refused, or given up
        = done, and not all of it could be proved
        """
    private static let wish = """
        [TOPOLOGY]: a file, or a name under topologies/ (default: the one that it runs by)
        --without-replicas: new regions get no replicas of the tables that all others have
        \(clusterAndJSON)
        """

    private static let changes = """
        node add: give a region more nodes while it serves; they get their share of its replicas
        REGION: a region
        --zone ZONE: such as a (default: the one with the fewest nodes)
        --count N: so many (default 1)
        \(clusterAndJSON)
        $ atoll node add us-east-1 --count 3 # one more in each zone
        $ atoll node add eu-west-1 --zone d # a fourth zone
        \(outcomes)

        node remove: hand a node's replicas to the others, then end it and delete its data
        NODE: a node, alive or dead; one that is still joining is called back
        \(clusterAndJSON)
        $ atoll node remove us-east-1-a2 # refused where too few nodes or zones would be left
        \(outcomes)

        node replace: hand a node's replicas to a new one in its zone, then end it
        NODE: a node, alive or dead
        \(clusterAndJSON)
        $ atoll node replace us-east-1-b # us-east-1-b2 takes its place
        \(outcomes)

        cluster plan: show what would change if the cluster were made what its topology file says
        ~ plan
        \(wish)
        $ atoll cluster plan # after the file was edited
        $ atoll cluster plan five-regions # against another file
        = it can be applied, or nothing differs
        = it would be refused

        cluster apply: make the cluster what its topology file says, while it serves
        ~ apply
        \(wish)
        $ atoll cluster apply # nodes, regions, links, clocks and settings
        \(outcomes)

        cluster wait: follow the change of nodes or regions that is under way, or show the last one
        ~ wait
        \(clusterAndJSON)
        $ atoll cluster wait # after Ctrl-C, or after "atoll up" with a changed file
        \(outcomes)
        """

    private static let observation = """
        status: regions, nodes, tables, leaders and faults right now
        --partitions: also one line per partition and region
        \(clusterAndJSON)
        $ atoll status # one screen about the cluster
        $ atoll status --partitions # who leads what

        lag: replication lag and backlog per table, source and destination
        --window DURATION: what arrived in the last 10s or 60s (default 60s)
        --indexes: from tables to their global indexes instead
        \(clusterAndJSON)
        $ atoll lag # p50, p90, p99, max and what is still to come
        $ atoll lag --indexes # how far global indexes are behind

        conflicts: writes that lost to another region's write
        [ID]: all of one conflict, such as c17
        --limit N: at most so many, newest first (default 50)
        \(clusterAndJSON)
        $ atoll conflicts --limit 10 # the latest ten: who won, what was lost
        $ atoll conflicts c17 # both items of one, and their stamps

        transactions: what became of them, and how long other regions had only a part of one
        \(clusterAndJSON)
        $ atoll transactions # by table, and from region to region

        streams: what is kept of each table's changes, per region, and which limit ends that
        [TABLE]: one table (default: all)
        \(clusterAndJSON)
        $ atoll streams # also those of tables that were deleted
        $ atoll streams music --json # for programs

        stream roll: close every open shard of a table's stream now, and open the next
        TABLE: a table with a stream
        --region REGION: only there (default: in every region)
        \(clusterAndJSON)
        $ atoll stream roll music # consumers meet what else comes after four hours
        $ atoll stream roll music --region eu-west-1 # in one region

        capacity: who used how many units against which limit, who was refused, and why
        [TABLE]: one table and its global indexes, by partition and key (default: all)
        --region REGION: only there (default: every region)
        --since DURATION: how far back, up to 24h (default: 60s)
        ~ --last
        \(clusterAndJSON)
        $ atoll capacity # all tables, in the last minute
        $ atoll capacity orders --since 15m # its partitions and its hottest keys

        partitions: how tables are cut: ranges, sizes, heat, hottest keys, splits and merges
        [TABLE]: one table, with its global indexes (default: all)
        --region REGION: only there (default: every region)
        \(clusterAndJSON)
        $ atoll partitions # all tables in all regions
        $ atoll partitions music --region eu-west-1 # each region cuts a table in its own way

        partition split: cut a partition in two while it serves, and wait until that is done
        ~ partitions split
        \(Self.reshaped)
        --at KEY: split just before this key (default: in the middle of the bytes)
        \(clusterAndJSON)
        $ atoll partition split music --partition 2 # into halves
        $ atoll partition split music --at "Nina Simone|M" # an item collection, by its sort key
        $ atoll partition split music --index by-year --key 1965 # a global index

        partition merge: make one of a partition and the next, and wait until that is done
        ~ partitions merge
        \(Self.reshaped)
        \(clusterAndJSON)
        $ atoll partition merge music --partition 2 # the second and the third

        dax: the caches: nodes, hits and misses, ages, and which items are stale
        --region REGION: only there (default: every region)
        \(clusterAndJSON)
        $ atoll dax # where clients find them, and how well they do
        $ atoll dax --region eu-west-1 # what does it still serve of before the failover?

        dax flush: make the caches forget, which AWS has no operation for
        [TABLE]: only its items and queries (default: everything)
        --region REGION: only there (default: every region)
        \(clusterAndJSON)
        $ atoll dax flush # the next reads go to the tables
        $ atoll dax flush orders --region eu-west-1 # one table in one region

        route: the global endpoint: health, switches, where clients are sent, and what led to it
        \(clusterAndJSON)
        $ atoll route # after "atoll up --global-endpoint failover"

        route off: have the global endpoint send nobody to a region, however healthy
        REGION: a region
        --force: even the last one that is on; then all count as on
        \(clusterAndJSON)
        $ atoll route off us-east-1 # clients leave as their answers run out

        route on: let the global endpoint send clients to a region again
        REGION: a region
        \(clusterAndJSON)
        $ atoll route on us-east-1 # as soon as it is healthy

        triggers: functions that streams call: how far each is, and why it waits
        --follow: print each call as it ends, until Ctrl-C
        \(clusterAndJSON)
        $ atoll triggers # behind, taken, given up, and the last error
        $ atoll triggers --follow # see them work

        trigger add: call a function with what changes in a table, as AWS Lambda does
        TABLE: the table; it gets a stream if it has none
        --exec COMMAND: gets each event on its standard input
        --url ADDRESS: http://localhost:PORT, where a function answers like Lambda's emulator
        --region REGION: whose stream (default: the first); each region has its own
        --from-start: also what the stream tells already
        --batch-size N: at most so many changes a call (default 100)
        --window DURATION: wait so long for a full batch (default 0)
        --retries N: then a batch is given up (default: as long as its changes are kept)
        --on-failure FILE: tell there of what was given up
        --filter PATTERN: only these changes, as Lambda filters them
        --set NAME=VALUE: another of Lambda's settings (ParallelizationFactor=2); may be repeated
        \(clusterAndJSON)
        $ atoll trigger add orders --exec ./handler.py # a command; quotes around several words
        $ atoll trigger add orders --url http://localhost:9000 # a function in a container

        trigger remove: call a function no more
        TRIGGER: the beginning of its id, or its function's name
        \(clusterAndJSON)
        $ atoll trigger remove handler # by its function's name

        alarms: CloudWatch's alarms of all regions: their states, and who is told
        \(clusterAndJSON)
        $ atoll alarms # state, latest value, and what each does without data

        alarm route: have an address on this machine stand for an action of alarms
        ~ alarms route
        ACTION: an ARN such as that of an SNS topic, its last part, or '*' for all others
        [ADDRESS]: http://localhost:PORT/PATH, which is posted what SNS would post
        --remove: in place of an address: nobody is told any more
        \(clusterAndJSON)
        $ atoll alarm route on-call http://localhost:9000/alarms # a topic, by its name
        $ atoll alarm route on-call --remove # no more

        diff: compare all regions, down to the keys that differ; clients may write on
        [TABLE]: one table (default: all)
        --wait DURATION: how long what was written may take to arrive (default: as the links are)
        --regions REGION,REGION: compare only these
        ~ --among
        \(clusterAndJSON)
        $ atoll diff # is everything written by now in all regions?
        $ atoll diff music --wait 30s # give replication up to 30 s
        $ atoll diff --regions eu-west-1,ap-northeast-1 # one region is down
        = the regions hold the same
        = they differ
        = not decided: a region does not answer, or nothing differs and changes are still to arrive
        """

    private static let faults = """
        fault kill: kill -9 a node, or all of a zone or region
        \(target)
        --for DURATION: start it again after this time
        --wipe: its disk is lost too: it comes back empty
        \(force)
        \(clusterAndJSON)
        $ atoll fault kill us-east-1-a --for 10s # down for ten seconds
        $ atoll fault kill us-east-1-a --wipe # a machine that is gone for good
        $ atoll fault kill us-east-1-dax-a # a node of DAX; us-east-1-dax: all

        fault freeze: stop a node's process in its tracks (SIGSTOP)
        \(target)
        \(duration)
        \(clusterAndJSON)
        $ atoll fault freeze eu-west-1 --for 20s # a region that hangs

        fault restart: kill a node and start it again
        \(target)
        --wipe: lose its disk, and return once it is refilled
        \(force)
        \(clusterAndJSON)
        $ atoll fault restart us-east-1-b --wipe # replace a node's disk
        $ atoll fault restart us-east-1 --wipe --force # lose a region for good

        fault partition: cut the network between two targets
        A: a region, a zone or a node
        B: a region, a zone, a node, or "rest" for everything else
        --one-way: cut only what A sends to B
        \(duration)
        \(clusterAndJSON)
        $ atoll fault partition us-east-1 eu-west-1 # two regions lose each other
        $ atoll fault partition us-east-1 rest --for 30s # a region alone

        fault slow: worsen the links between two targets, both ways
        A: a region, a zone or a node
        B: a region, a zone, a node, or "rest" for everything else
        --latency DURATION: added one-way delay, such as 120ms
        --jitter DURATION: added at random, up to this
        --loss PERCENT: frames that need a retransmission, such as 2%
        --bandwidth RATE: at most this, such as 1Mbit
        --one-way: only what A sends to B
        \(duration)
        \(clusterAndJSON)
        $ atoll fault slow us-east-1 eu-west-1 --latency 200ms # a long detour
        $ atoll fault slow eu-west-1 rest --loss 5% --for 1m # a bad link

        fault clock: set a node's wall clock wrong
        \(target)
        --offset DURATION: ahead (+120ms) or behind (-120ms)
        --drift PPM: too fast (40ppm) or too slow (-40ppm)
        \(duration)
        \(clusterAndJSON)
        $ atoll fault clock eu-west-1 --offset -500ms # a region behind

        fault pause-replication: stop replication between two regions; changes queue
        A: a region
        [B]: another region (default: all others)
        --one-way: only from A to B
        --table TABLE: only this table (default: all); may be repeated
        \(duration)
        \(clusterAndJSON)
        $ atoll fault pause-replication us-east-1 # nothing leaves or arrives
        $ atoll fault pause-replication us-east-1 --table orders # other tables go on

        fault deny-replication: take a region's replicas their permission; after 20h it is for good
        REGION: a region
        --table TABLE: only this table (default: all); may be repeated
        \(duration)
        \(clusterAndJSON)
        $ atoll fault deny-replication eu-west-1 --for 19h # mended in time: all catches up
        $ atoll fault deny-replication eu-west-1 --table orders # in 72 s with up --time x1000
        """

    /// What the shapes of an outage need.
    private static let outage = """
        --error CODE: of errors: a status or a name (default 503)
        --latency DURATION: of slow: the delay of each request (default 1s)
        """

    private static let outages = """
        fault endpoint: make a region's endpoint fail its clients; its nodes are well
        REGION: a region
        --shape SHAPE: refuse, silent, errors or slow; needed
        \(outage)
        --operations NAME,NAME: of errors: only these, such as PutItem,Query
        --table TABLE: of errors: only requests for this table
        --share PERCENT: of errors: only so many of the requests, by chance
        \(duration)
        \(clusterAndJSON)
        $ atoll fault endpoint us-east-1 --shape silent --for 1m # time-outs
        $ atoll fault endpoint us-east-1 --shape errors --error AccessDeniedException # locked out
        $ atoll fault endpoint us-east-1 --shape errors --share 5% # now and then

        fault empty-dns: a region's name has no address; open connections go on
        REGION: a region of a cluster with a global endpoint
        \(duration)
        \(clusterAndJSON)
        $ atoll fault empty-dns us-east-1 --for 1m # as in October 2025

        fault region-down: take down a region: network, clients and processes at once
        REGION: a region
        --shape SHAPE: dead (default), cut, refuse, silent, errors or slow: docs/reference/faults.md
        \(outage)
        \(duration)
        \(clusterAndJSON)
        $ atoll fault region-down us-east-1 --for 1m # a minute without a region
        $ atoll fault region-down us-east-1 --shape cut # it lives on, alone

        faults: list the faults in force
        \(clusterAndJSON)
        $ atoll faults # ids, ages, time left and effects

        heal: undo one fault, or all, and prove it
        [ID]: such as f1, from "atoll faults"
        --all: every fault
        \(clusterAndJSON)
        $ atoll heal f1 # undo one fault
        $ atoll heal --all # undo everything
        = healed, and nothing is left
        = something is left, such as a partition without a leader
        """

    private static let files = """
        topology check: read a topology and report every error in it
        TOPOLOGY: a file, or a name under topologies/
        $ atoll topology check three-regions # ok, or every fault at once

        topology show: print a topology with every default filled in
        [TOPOLOGY]: a file, or a name (default three-regions)
        \(CommonOptions.json)
        $ atoll topology show five-regions # nodes, ports, round trips
        """
}
