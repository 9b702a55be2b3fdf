public import CommandKit
public import ControlAPI
import LabKit

/// The commands that start a cluster or call its supervisor.
public enum CommandCatalog {
    public static let all = CommandSpec.parse(
        [
            lifecycle, changes, observation, RingView.help, SupervisorCommands.loadHelp,
            FaultLineParser.help, files,
        ].joined(
            separator: "\n\n"
        )
    )

    /// Converts the arguments of `atoll fault` to a request, with the errors of that command.
    @Sendable public static func parseFault(_ arguments: [String]) throws(ClusterError)
        -> FaultRequest
    {
        let parsed: CommandLineAction
        do throws(UsageError) {
            parsed = try ArgumentParser(commands: self.all).parse(["fault"] + arguments)
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
        guard case .run(let command) = parsed else {
            throw ClusterError("expected a fault", hint: "List the faults: atoll fault --help")
        }
        return try FaultLineParser.makeRequest(from: command)
    }

    private static let clusterAndJSON = CommonOptions.clusterAndJSON
    private static let repartitionOptions = """
        TABLE: the table
        --partition N: the partition's number in "atoll partitions"
        --key KEY: select the partition by partition key, or by partition key|sort key
        --index INDEX: use this global secondary index instead of the table
        --region REGION: the region (default: the first that has the table)
        """

    private static let lifecycle = """
        up: start a cluster and wait until every region is ready
        [TOPOLOGY]: a file or a built-in name (default: as last run, atoll.yaml, or three-regions)
        --regions LIST: a new cluster's regions, such as us-east-1,eu-west-1, or how many
        --nodes N: a new cluster's nodes in each region (default 3)
        --detach: run in the background and return when the cluster is ready
        --fresh: delete the cluster's existing data first
        --cluster NAME: name of the cluster (default: the topology's)
        \(CommonOptions.offset)
        (--detached): run as the background process of --detach
        --immediate: table changes need no waiter, and reads see their region's writes
        (--local ORIGINS): run as "atoll local", with this CORS allow list
        (--local-command LINE): with --local: the command line to suggest for a restart
        (--separate-databases): with --local: one database for each access key and region
        (--restart-nodes): restart nodes that crash, as "atoll local" does
        (--local-banner TEXT): with --local: print this once the cluster serves
        (--like EMULATOR): as for "atoll exec"
        (--delay-indexes): with --like: report changes of global indexes as in progress for 2s
        (--extra-port PORT): also serve all regions on this port of localhost
        --attach: use the nodes that agents run on the topology's hosts
        --fresh-region REGION: delete only this region's data; may be repeated
        --repair: rebuild all nodes from what their disks hold, as after a power cut
        --snapshot SNAPSHOT: start from a snapshot's data and topology (a name or a file)
        --trust: with --snapshot: allow its triggers to run their commands
        --keep-credentials: let triggers use your AWS credentials and reach AWS
        --record FOLDER: record client and replica operations for "atoll history check"
        --listen ADDRESS: listen on this address, such as 0.0.0.0 (default: loopback only)
        --api-listen ADDRESS: also serve the dashboard and HTTP API here; callers need a token
        --replication DELAY: added lag: aws-tail (default), aws, none, 400ms or 400ms+300ms
        --capacity LIMITS: throttling: real (default), off, or a fraction such as x0.01
        (--instant): no added lag and no throttling, unless the topology sets them
        --global-endpoint VALUE: one URL and DNS name for all regions: a policy or a {mapping}
        --time FACTOR: speed up timeouts of hours and days, such as x1000
        --traces ADDRESS: send OpenTelemetry traces to a local collector (OTLP over HTTP)
        --trace-share PERCENT: sampling rate, unless the client sets one (default 100%)
        (--die-with-parent): stop when standard input closes
        (--unmeasured): do not measure outages, because an experiment does
        $ atoll up # resume, or start atoll.yaml, or three regions of three nodes
        $ atoll up --regions us-east-1,eu-west-1 --nodes 5 --detach # without a file
        $ atoll up --fresh # begin again with empty data, and run the setup of atoll.yaml
        $ atoll up two-small --detach # a built-in topology, in the background
        $ atoll up one-region --cluster b --port-offset 1000 # a second cluster
        $ atoll up --snapshot bug-4711.tar.zst # restore a saved cluster
        $ atoll up three-hosts --attach # nodes on other hosts; see atoll agent --help
        $ atoll up --replication none --capacity off # fast; the cluster remembers both
        $ atoll up --global-endpoint failover # with health checks, a DNS server and a proxy
        $ atoll up --time x1000 # stream records expire after 86 seconds instead of a day
        $ atoll up --traces http://localhost:4318 # trace requests, for example in Jaeger

        down: stop a cluster and keep its data
        \(CommonOptions.cluster)
        --all: stop every cluster in this directory
        $ atoll down # stop the running cluster

        env: print the variables that point AWS SDKs at the cluster
        --region REGION: the clients' region (default: AWS_REGION, or the cluster's default region)
        \(CommonOptions.cluster)
        --json: print a JSON object; null marks a variable to remove
        $ atoll env # in sh, bash or zsh: eval "$(atoll env)"
        $ atoll env --region eu-west-1 --json # for a program

        logs: print the logs of a running or stopped cluster
        [NODE]: a node, a DAX node, gateway, supervisor or setup (default: all)
        --follow: also print new lines, until Ctrl-C
        --limit N: the last N lines of each log (default: 1000 for one log, otherwise 10)
        \(CommonOptions.cluster)
        $ atoll logs # the latest lines of every process
        $ atoll logs us-east-1-a --follow # watch one node
        $ atoll logs supervisor # faults and other events, after "atoll up --detach"

        cluster list: list this folder's clusters, and those that run in other folders
        \(CommonOptions.json)
        $ atoll cluster list # state, size, endpoint and disk use

        cluster delete: delete a stopped cluster's folder, with its tables, backups and exports
        NAME: a cluster from "atoll cluster list"
        $ atoll cluster delete three-regions # snapshots and the reports of runs are kept

        cluster upgrade: switch the nodes to another binary with a rolling restart
        --binary FILE: the newer or older Atoll binary to run (required)
        --only TARGET: a region, a zone (us-east-1/a) or a node (default: all)
        \(clusterAndJSON)
        $ atoll cluster upgrade --binary new/atoll # upgrade every node
        $ atoll cluster upgrade --binary new/atoll --only us-east-1-a # try it on one node first
        $ atoll cluster upgrade --binary old/atoll # roll back
        = the nodes run the binary and have caught up
        = the upgrade was rejected, or stopped because a check did not pass
        """

    private static let outcomes = """
        = the change is complete and verified
        = the change was rejected or abandoned
        = the change is complete but not fully verified
        """
    private static let topologyOptions = """
        [TOPOLOGY]: a file, or a built-in name (default: the cluster's current file)
        --without-replicas: do not extend tables that span all regions to new regions
        \(clusterAndJSON)
        """

    private static let changes = """
        node add: add nodes to a running region and rebalance its replicas
        REGION: a region
        --zone ZONE: such as a (default: the one with the fewest nodes)
        --count N: number of nodes to add (default 1)
        \(clusterAndJSON)
        $ atoll node add us-east-1 --count 3 # one more in each zone
        $ atoll node add eu-west-1 --zone d # a fourth zone
        \(outcomes)

        node remove: drain a node's replicas, then stop it and delete its data
        NODE: a node, alive or dead; if it is still joining, the join is cancelled
        \(clusterAndJSON)
        $ atoll node remove us-east-1-a2 # rejected for a region's, or a needed zone's, last node
        \(outcomes)

        node replace: move a node's replicas to a new node in its zone, then stop it
        NODE: a node, alive or dead
        \(clusterAndJSON)
        $ atoll node replace us-east-1-b # us-east-1-b2 takes its place
        \(outcomes)

        region add: add a region to a running cluster, with replicas of its global tables
        REGION: an AWS region, or another name together with --round-trip
        --nodes N: number of nodes (default: as in the topology's first region)
        --round-trip DURATION: to each other region (default: as in the topology's network)
        --without-replicas: do not extend tables that span all regions to the new one
        \(clusterAndJSON)
        $ atoll region add sa-east-1 # with AWS's measured latencies
        $ atoll region add moon --round-trip 2.6s --without-replicas # a region of your own
        \(outcomes)

        region remove: replicate a region's last writes, then stop it and delete its data
        REGION: a region
        \(clusterAndJSON)
        $ atoll region remove sa-east-1 # rejected if a table has no replica elsewhere
        \(outcomes)

        cluster plan: preview the changes that "atoll cluster apply" would make
        \(topologyOptions)
        $ atoll cluster plan # after the file was edited
        $ atoll cluster plan five-regions # against another file
        = the plan can be applied, or there are no changes
        = the plan would be rejected

        cluster apply: change a running cluster to match its topology file
        \(topologyOptions)
        $ atoll cluster apply # nodes, regions, links, clocks and settings
        \(outcomes)

        cluster wait: wait for the current node or region change, or show the last one
        \(clusterAndJSON)
        $ atoll cluster wait # after Ctrl-C, or after "atoll up" with a changed file
        \(outcomes)
        """

    private static let observation = """
        status: show regions, nodes, tables, leaders and active faults
        --ready: only check that the cluster accepts faults, as a health check
        --link: only print the dashboard's link, with the token that a container needs
        \(clusterAndJSON)
        $ atoll status # an overview of the cluster

        tables: list all tables with their keys, indexes, settings and replicas
        \(clusterAndJSON)
        $ atoll tables # with each replica's status and number of items

        requests: list recent client requests with their keys, results and faults
        --follow: print each request as it ends, until Ctrl-C
        --table NAME: only the requests that use this table
        --region REGION: only this region (default: all)
        --limit N: maximum number of recent requests (default 100, at most 1000)
        \(clusterAndJSON)
        $ atoll requests # what the last test sent
        $ atoll requests --follow --table orders # watch one table

        lag: show replication lag and backlog per table, source and destination
        --window DURATION: measure over the last 10s or 60s (default 60s)
        --indexes: show the lag of global secondary indexes instead
        --watch: show it again every second until Ctrl-C
        \(clusterAndJSON)
        $ atoll lag # percentiles and backlog; a wider terminal shows more columns
        $ atoll lag --watch # follow a backlog as it grows and drains
        $ atoll lag --indexes # how far global indexes are behind

        conflicts: list writes that lost a conflict to another region, and their causes
        [ID]: show one conflict in detail, such as c17
        --limit N: maximum number of conflicts, newest first (default 50)
        --table NAME: only the conflicts of this table
        \(clusterAndJSON)
        $ atoll conflicts --limit 10 # the latest ten, with winning and losing writes
        $ atoll conflicts c17 # both versions of the item, with timestamps

        transactions: show transaction outcomes and how long they were partly replicated
        \(clusterAndJSON)
        $ atoll transactions # per table and per pair of regions

        streams: show retained stream records and retention limits per table and region
        [TABLE]: one table (default: all)
        \(clusterAndJSON)
        $ atoll streams # includes the streams of deleted tables
        $ atoll streams music --json # one table, as JSON

        stream roll: close the open shards of a table's stream and open their children
        TABLE: a table with a stream
        --region REGION: only this region (default: all)
        \(clusterAndJSON)
        $ atoll stream roll music # force the rollover that otherwise happens every four hours
        $ atoll stream roll music --region eu-west-1 # in one region

        capacity: show consumed capacity, limits, and throttled requests with their causes
        [TABLE]: one table and its global indexes, by partition and key (default: all)
        --region REGION: only this region (default: all)
        --since DURATION: how far back, up to 24h (default: 60s)
        \(clusterAndJSON)
        $ atoll capacity # all tables, in the last minute
        $ atoll capacity orders --since 15m # its partitions and its hottest keys

        partitions: show key ranges, sizes, load, hot keys, splits and merges
        [TABLE]: one table, with its global indexes (default: all)
        --region REGION: only this region (default: all)
        \(clusterAndJSON)
        $ atoll partitions # all tables in all regions
        $ atoll partitions music --region eu-west-1 # each region partitions a table independently

        partition split: split a partition online and wait for the split to finish
        \(Self.repartitionOptions)
        --at KEY: split just before this key (default: the midpoint by size)
        \(clusterAndJSON)
        $ atoll partition split music --partition 2 # into halves
        $ atoll partition split music --at "Nina Simone|M" # an item collection, by its sort key
        $ atoll partition split music --index by-year --key 1965 # a global index

        partition merge: merge a partition with the next and wait for the merge to finish
        \(Self.repartitionOptions)
        \(clusterAndJSON)
        $ atoll partition merge music --partition 2 # the second and the third

        dax: show DAX nodes, hits and misses, entry ages and stale items
        --region REGION: only this region (default: all)
        \(clusterAndJSON)
        $ atoll dax # endpoints and hit rates
        $ atoll dax --region eu-west-1 # find stale items after a failover

        dax flush: empty the DAX caches (AWS has no such operation)
        [TABLE]: only its items and queries (default: everything)
        --region REGION: only this region (default: all)
        \(clusterAndJSON)
        $ atoll dax flush # the next reads go to the tables
        $ atoll dax flush orders --region eu-west-1 # one table in one region

        route: show the global endpoint's health checks, routing controls, targets and events
        \(clusterAndJSON)
        $ atoll route # after "atoll up --global-endpoint failover"

        route off: stop routing clients to a region, even if it is healthy
        REGION: a region
        --force: allow turning off the last region; all regions then count as on
        \(clusterAndJSON)
        $ atoll route off us-east-1 # clients leave as their cached DNS records expire

        route on: resume routing clients to a region
        REGION: a region
        \(clusterAndJSON)
        $ atoll route on us-east-1 # as soon as it is healthy

        triggers: show the progress of stream triggers and what blocks them
        --follow: print each invocation as it finishes, until Ctrl-C
        \(clusterAndJSON)
        $ atoll triggers # backlog, processed and discarded records, and the last error
        $ atoll triggers --follow # watch invocations

        trigger add: invoke a function with a table's stream records, as AWS Lambda does
        TABLE: the table; its stream is enabled if necessary
        --exec COMMAND: run COMMAND with each event on standard input
        --url ADDRESS: invoke a Lambda emulator, or a compatible server, at http://localhost:PORT
        --region REGION: read this region's stream (default: the first region)
        --from-start: start at the oldest record (TRIM_HORIZON)
        --batch-size N: maximum records per invocation (default 100)
        --filter PATTERN: pass only records that match this Lambda filter pattern
        --batch-window DURATION: maximum wait for a full batch (default 0)
        --retries N: discard a batch after N retries (default: retry until its records expire)
        --on-failure FILE: record discarded batches in FILE
        --set NAME=VALUE: another Lambda setting (ParallelizationFactor=2); may be repeated
        \(clusterAndJSON)
        $ atoll trigger add orders --exec ./handler.py # quote a command that has arguments
        $ atoll trigger add orders --url http://localhost:9000 # a function in a container

        trigger remove: delete a trigger
        TRIGGER: a prefix of its ID, or its function's name
        \(clusterAndJSON)
        $ atoll trigger remove handler # by its function's name

        alarms: list the CloudWatch alarms of all regions with their states and actions
        \(clusterAndJSON)
        $ atoll alarms # state, latest value, and treatment of missing data

        alarm route: send an alarm action's notifications to a local URL
        ACTION: an ARN such as that of an SNS topic, its last part, or '*' for all others
        [ADDRESS]: http://localhost:PORT/PATH, which receives notifications in SNS format
        --remove: delete the route (omit ADDRESS)
        \(clusterAndJSON)
        $ atoll alarm route on-call http://localhost:9000/alarms # a topic, by its name
        $ atoll alarm route on-call --remove # stop the notifications

        diff: compare replicas across regions and list differing keys; works under load
        [TABLE]: one table (default: all)
        --wait DURATION: maximum wait for replication (default: based on link latency)
        --regions REGION,REGION: compare only these regions
        \(clusterAndJSON)
        $ atoll diff # check that all writes so far reached every region
        $ atoll diff music --wait 30s # give replication up to 30 s
        $ atoll diff --regions eu-west-1,ap-northeast-1 # one region is down
        = the replicas are equal
        = the replicas differ
        = INCONCLUSIVE: a region is unavailable, or nothing differs but changes are in flight
        """

    private static let files = """
        topology check: validate a topology and report every error
        TOPOLOGY: a file, or a built-in name
        $ atoll topology check three-regions # prints ok or the errors

        topology show: print a topology with every default filled in
        [TOPOLOGY]: a file, or a name (default: atoll.yaml, or three-regions)
        \(CommonOptions.json)
        $ atoll topology show five-regions # nodes, ports, round trips
        """
}
