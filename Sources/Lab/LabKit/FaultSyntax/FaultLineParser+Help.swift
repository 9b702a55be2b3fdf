import CommandKit

/// The specifications of the commands that inject, list and heal faults.
extension FaultLineParser {
    public static let help = [nodesAndLinks, requests, outages].joined(separator: "\n\n")

    private static let clusterAndJSON = CommonOptions.clusterAndJSON
    private static let target = """
        TARGET: a region, a zone (us-east-1/a), a node, "leader" or "all"
        """
    private static let leader = """
        --table TABLE: for the target leader: the table whose partition it leads
        --key KEY: for the target leader: a key in that partition, such as pk=tea
        --region REGION: for the target leader: its region (default: the first that has the table)
        """
    private static let selectors = """
        --operation NAME: only this operation, such as PutItem, or writes; repeatable, or a list
        --table TABLE: only requests for this table
        --index INDEX: only reads of this index
        --key PATTERN: only requests for matching keys, such as 'pk=stock#*'
        --nth N: begin at the Nth matching request
        --times N: hit at most N requests (default: 1 with --nth, otherwise all)
        --share PERCENT: hit this random share of the matching requests
        --seed N: with --share: repeat the choice of an earlier run
        --operations NAME,NAME: the same as --operation
        """
    private static let repetition = """
        --every DURATION: repeat the fault at this interval until it is healed
        --count N: with --every: stop after N occurrences
        """
    private static let duration = """
        --for DURATION: heal automatically after this time, such as 30s
        \(repetition)
        """
    private static let force =
        "--force: with --wipe: proceed even if partitions are lost permanently"

    private static let nodesAndLinks = """
        fault kill: kill -9 a node, or all nodes of a zone or region
        \(target)
        --for DURATION: restart the nodes after this time
        \(repetition)
        --wipe: also erase the disk, so the node restarts empty
        \(force)
        \(leader)
        \(clusterAndJSON)
        $ atoll fault kill us-east-1-a --for 10s # down for ten seconds
        $ atoll fault kill us-east-1-a --wipe # lose a machine and its disk
        $ atoll fault kill leader --table shop --key pk=tea # the node that leads a key
        $ atoll fault kill us-east-1-dax-a # one DAX node; us-east-1-dax means all
        $ atoll fault kill api@us-east-1 # one copy of a running experiment's service

        fault freeze: suspend the processes of a node, zone or region (SIGSTOP)
        \(target)
        \(duration)
        \(leader)
        \(clusterAndJSON)
        $ atoll fault freeze eu-west-1 --for 20s # freeze every node of a region

        fault restart: kill a node and start it again
        \(target)
        \(repetition)
        --wipe: erase its disk and wait until it is rebuilt from its peers
        \(force)
        \(leader)
        \(clusterAndJSON)
        $ atoll fault restart us-east-1-b --wipe # replace a node's disk
        $ atoll fault restart us-east-1 --wipe --force # lose a region's data permanently

        fault partition: cut the network between two targets
        A: a region, a zone, a node or "leader"
        B: a region, a zone, a node, or "rest" for everything else
        --one-way: drop only traffic from A to B
        --services-only: cut the calls of an experiment's services, but not replication
        \(duration)
        \(leader)
        \(clusterAndJSON)
        $ atoll fault partition us-east-1 eu-west-1 # disconnect two regions
        $ atoll fault partition us-east-1 rest --for 30s # isolate a region
        $ atoll fault partition us-east-1 rest --for 300ms --every 1s # a flapping link

        fault slow: add latency, jitter, packet loss or a bandwidth limit between two targets
        A: a region, a zone, a node or "leader"
        B: a region, a zone, a node, or "rest" for everything else
        --latency DURATION: added one-way delay, such as 120ms
        --jitter DURATION: maximum random extra delay
        --loss PERCENT: share of frames lost and retransmitted, such as 2%
        --bandwidth RATE: bandwidth limit, such as 1Mbit
        --one-way: affect only traffic from A to B
        \(duration)
        \(leader)
        \(clusterAndJSON)
        $ atoll fault slow us-east-1 eu-west-1 --latency 200ms # add 200 ms each way
        $ atoll fault slow eu-west-1 rest --loss 5% --for 1m # a lossy link

        fault clock: skew the wall clock of a node, zone or region
        \(target)
        --offset DURATION: ahead (+120ms) or behind (-120ms)
        --drift PPM: too fast (40ppm) or too slow (-40ppm)
        \(duration)
        \(leader)
        \(clusterAndJSON)
        $ atoll fault clock eu-west-1 --offset -500ms # set a region's clocks back

        fault disk: make the disks of a node, zone or region slow, failing or full
        \(target)
        --shape SHAPE: slow, failing (I/O errors) or full (no space)
        --latency DURATION: for slow, which it implies: the delay per commit (default 100ms)
        \(duration)
        \(leader)
        \(clusterAndJSON)
        $ atoll fault disk us-east-1-a --latency 200ms # a gray failure
        $ atoll fault disk us-east-1-a --shape full --for 30s # no space left

        fault pause-replication: pause replication between regions; writes queue until it heals
        A: a region
        [B]: another region (default: all others)
        --one-way: only from A to B
        --table TABLE: only this table (default: all); may be repeated
        --key PATTERN: only items with matching keys, such as 'pk=stock#*'
        \(duration)
        \(clusterAndJSON)
        $ atoll fault pause-replication us-east-1 # pause replication to and from a region
        $ atoll fault pause-replication us-east-1 --table orders # pause one table
        $ atoll fault pause-replication us-east-1 --key pk=tea # pause one item

        fault pause-index: stop updating a table's global indexes; changes queue until it heals
        TABLE: a table
        [INDEX]: one global secondary index (default: all)
        --region REGION: only this region (default: all)
        \(duration)
        \(clusterAndJSON)
        $ atoll fault pause-index orders by-customer # queries miss the latest writes

        fault pause-stream: hold back a table's new stream records until it heals
        TABLE: a table with a stream
        --region REGION: only this region (default: all)
        \(duration)
        \(clusterAndJSON)
        $ atoll fault pause-stream orders # consumers and triggers fall behind

        fault deny-replication: revoke a region's replication permission; permanent after 20 hours
        REGION: a region
        --table TABLE: only this table (default: all); may be repeated
        \(duration)
        \(clusterAndJSON)
        $ atoll fault deny-replication eu-west-1 --for 19h # healed in time, so it catches up
        $ atoll fault deny-replication eu-west-1 --table orders # one table only
        """

    private static let requests = """
        fault request: fail, delay or otherwise disturb selected requests
        --effect EFFECT: lost-response, late-write, error, throttle, delay, stale-read, \
        stale-index, unprocessed, short-page, transaction-conflict, expired-iterator or \
        duplicate-delivery (required)
        \(duration)
        \(selectors)
        --region REGION: only requests to this region
        --error ERROR: the client's error: an HTTP status, an error name, reset or timeout
        --latency DURATION: for delay: its length (default 1s); for late-write: the longest wait
        \(clusterAndJSON)
        $ atoll fault request --effect lost-response --operation UpdateItem --nth 1 # applied twice?
        $ atoll fault request --effect stale-read --table shop --key 'pk=stock*' # earlier versions
        $ atoll fault request --effect throttle --share 10% --seed 7 # repeatable throttling

        fault random: inject random faults one at a time, and print them as an experiment file
        --for DURATION: the length of the schedule, from 1s to 24h (default 1m)
        --seed N: repeat the schedule of an earlier run (default: a new seed)
        --dry-run: only print the schedule
        \(CommonOptions.cluster)
        $ atoll fault random --seed 7 --for 5m # ends with atoll heal --all, also on Ctrl-C
        $ atoll fault random --seed 7 --dry-run # an experiment file for atoll run
        = every fault took effect, and the cluster has recovered
        = a fault was rejected, or the cluster has not recovered

        pending: list the changes that wait for another region, a global index or a stream
        \(changeFilter)
        --limit N: maximum number of changes, oldest first (default 100)
        \(clusterAndJSON)
        $ atoll pending # IDs, keys and values
        $ atoll pending --table orders --to eu-west-1 # changes that wait for one replica

        deliver: let pending changes through a pause, and wait until they are applied
        [ID…]: changes from "atoll pending", in the order to deliver them
        --next: the oldest change
        --all: every pending change; the pause stays
        \(changeFilter)
        \(clusterAndJSON)
        $ atoll deliver --next # one step
        $ atoll deliver --all --from us-east-1 # everything that one region has written
        """

    private static let changeFilter = """
        --table TABLE: only changes of this table
        --from REGION: only changes that wait in this region
        --to DESTINATION: only changes for this region or index, or for "stream"
        """

    /// The options that configure the shapes of an outage.
    private static let outage = """
        --error CODE: with --shape errors: an HTTP status or error name (default 503)
        --latency DURATION: with --shape slow: the delay per request (default 1s)
        --in-flight POLICY: when silent or cut: drop writes (default), or deliver them on heal
        --connect-timeout: when silent or cut: connecting to the region's own port times out
        """

    private static let outages = """
        fault endpoint: make a region's endpoint fail while its nodes stay healthy
        REGION: a region
        --shape SHAPE: refuse (connections), silent (no response), errors or slow (required)
        \(duration)
        \(outage)
        \(selectors)
        \(clusterAndJSON)
        $ atoll fault endpoint us-east-1 --shape silent --for 1m # clients time out
        $ atoll fault endpoint us-east-1 --shape errors --error AccessDeniedException # locked out
        $ atoll fault endpoint us-east-1 --shape errors --share 5% # intermittent errors

        fault empty-dns: return empty DNS responses for a region; open connections keep working
        REGION: a region of a cluster with a global endpoint or an experiment's services
        \(duration)
        \(clusterAndJSON)
        $ atoll fault empty-dns us-east-1 --for 1m # like the DynamoDB outage of October 2025

        fault region-down: simulate the outage of a whole region
        REGION: a region
        --shape SHAPE: dead (default: nodes are killed), cut (network is isolated), or an \
        endpoint failure: refuse, silent, errors or slow
        \(duration)
        \(outage)
        \(clusterAndJSON)
        $ atoll fault region-down us-east-1 --for 1m # a minute without a region
        $ atoll fault region-down us-east-1 --shape cut # the region runs but is unreachable

        faults: list the active faults, and the requests that they have hit
        \(clusterAndJSON)
        $ atoll faults # IDs, ages, time left and effects

        heal: remove faults, and print the outage's RTO, RPO and lost writes
        [ID]: such as f1, from "atoll faults"
        --all: remove every fault
        --wait DURATION: how long to wait for the outage's final result (default 15s)
        \(clusterAndJSON)
        $ atoll heal f1 # undo one fault, and see what it did to the clients
        $ atoll heal --all # undo everything
        = the faults are healed
        = a problem remains, such as a partition without a leader
        """
}
