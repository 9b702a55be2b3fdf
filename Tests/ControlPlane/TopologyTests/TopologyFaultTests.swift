import Testing
import Topology

/// A file, and the faults it has without the path before them.
struct FaultCase: Sendable, CustomTestStringConvertible {
    var text: String
    var faults: [String]

    init(_ text: String, _ faults: String...) {
        self.text = text
        self.faults = faults
    }

    var testDescription: String { self.text }
}

@Suite("topology faults")
struct TopologyFaultTests {
    static func faults(_ text: String) -> [String] {
        do throws(TopologyError) {
            _ = try read(text, path: "x.yaml")
            return []
        } catch {
            return error.diagnostics.map { String($0.description.dropFirst("x.yaml:".count)) }
        }
    }

    @Test("a fault says where it is, what was found and what is allowed", arguments: cases)
    func texts(fault: FaultCase) {
        #expect(Self.faults(fault.text) == fault.faults)
    }

    @Test("all faults are reported at once, in the order of the file")
    func all() {
        let lines = Self.faults(
            """
            regions: [us-east-1, eu-west-1]
            replication-factor: 9
            durability: dsk
            network:
              latncy: aws
              jitter: 5
            clocks:
              eu-west-2: {offset: +1s}
            ports: {gateway: 80}
            security: {audit: maybe}
            ttl-sweep: soon
            immediate: perhaps
            replication: fast
            """
        ).map { $0.prefix { $0 != ":" } }
        #expect(lines == ["2", "3", "5", "6", "8", "9", "10", "11", "12", "13"])
    }

    @Test("the number of faults is bounded")
    func bounded() {
        let text = (0..<500).map { "key\($0): 1\n" }.joined()
        let faults = Self.faults(text)
        #expect(faults.count == TopologyLimits.errorsMax + 1)
        #expect(faults.last == " more errors follow; fix these first")
    }

    @Test("a hostile file cannot make reading slow or large")
    func hostile() {
        let regions = (0..<4_000).map { "r\($0)" }.joined(separator: ", ")
        let clocks = (0..<3_000).map { "us-west-\($0): {}" }.joined(separator: ", ")
        #expect(Self.faults("regions: [\(regions)]\nclocks: {\(clocks)}").count > 0)
        let long = String(repeating: "x", count: 500_000)
        #expect(Self.faults("regions: [us-east-1]\n\(long): 1").allSatisfy { $0.count < 300 })
    }

    private static let head = "regions: [us-east-1, eu-west-1]\n"
    private static let keysText =
        "name, regions, replication-factor, partitions-per-table, durability, stamps, network, "
        + "replication, clocks, ports, default-region, control-plane-delay, ttl-sweep, "
        + "item-collection-limit, eventual-reads, shard-age, stream-retention, stream-limit, "
        + "kinesis, split-size, split-read-units, split-write-units, split-after, merge-after, "
        + "capacity, backup-limit, s3, export-period, dax, global-endpoint, time, security, hosts"
        + ", immediate, any-region, sqs, sns, reserved-concurrency, ttl-region"
    private static let durationText =
        "a duration such as 70ms or 1.5s (units ns, us, ms, s, m, h, d)"
    private static let regionsText = "a list of regions, each a name or a mapping with 'name'"
    private static let nameText =
        "lower-case letters, digits and hyphens, beginning with a letter"
    private static let zonesText =
        "a list of 1 to 16 names of at most 8 lower-case letters, such as [a, b, c]"

    static let cases: [FaultCase] = structure + clusters + networks + others

    private static let structure = [
        FaultCase("", "1: no regions; expected \(regionsText)"),
        FaultCase("hello", "1: the file is 'hello'; it must be a mapping (key: value)"),
        FaultCase("- a", "1: the file is a list; it must be a mapping (key: value)"),
        FaultCase(
            head + "networc: {}",
            "2: unknown key 'networc'; did you mean 'network'?"
        ),
        FaultCase(head + "colour: red", "2: unknown key 'colour'; known keys are \(keysText)"),
        FaultCase(
            head + "network:\n  latncy: aws",
            "3: unknown key 'latncy' under network; did you mean 'latency'?"
        ),
        FaultCase(
            head + "stamps: wall\nstamps: wall",
            "3: duplicate key 'stamps', first on line 2"
        ),
        FaultCase(
            head + "durability: [",
            "3:1: invalid YAML: did not find expected node content"
        ),
        FaultCase(
            head + "global-endpoint: {table: a/b}",
            "2: table is 'a/b'; expected the name of a table: 3 to 255 letters, digits, '_', "
                + "'-' and '.'"
        ),
        FaultCase(head + "network: 5", "2: network is '5'; it must be a mapping (key: value)"),
        FaultCase(
            head + "\"bad\\nkey\\u009b\": 1",
            "2: unknown key 'bad\\u{a}key\\u{9b}'; known keys are \(keysText)"
        ),
        FaultCase(
            head + "name: &a x",
            "2:7: an anchor (&name); anchors and aliases are not supported, write the value out"
        ),
    ]

    private static let clusters = [
        FaultCase("regions: []", "1: regions is an empty list; expected \(regionsText)"),
        FaultCase("regions: us-east-1", "1: regions is 'us-east-1'; expected \(regionsText)"),
        FaultCase("regions:", "1: regions is empty; expected \(regionsText)"),
        FaultCase(
            "regions: [US_East]",
            "1: a region's name is 'US_East'; expected a name of \(nameText), at most 32 bytes"
        ),
        FaultCase("regions:\n  - nodes: 3", "2: a region without 'name'; expected \(nameText)"),
        FaultCase(
            "regions:\n  - us-east-1\n  - us-east-1",
            "3: duplicate region 'us-east-1', first on line 2"
        ),
        FaultCase(
            "regions:\n  - us-est-1\n  - us-west-2",
            "2: no round trip from 'us-est-1' to 'us-west-2' is known (latency: aws); use AWS "
                + "region names, or under network set 'round-trip' for each such pair or a "
                + "different 'latency'; did you mean 'us-east-1'?"
        ),
        FaultCase(
            "regions: [{name: mars, nodes: 0}]",
            "1: nodes of mars is '0'; expected a whole number from 1 to 64"
        ),
        FaultCase(
            "regions: [{name: mars, zones: 3}]",
            "1: zones of mars is '3'; expected \(zonesText)"
        ),
        FaultCase(
            "regions: [{name: mars, zones: [a, a, b]}]\nreplication-factor: 1",
            "1: duplicate zone 'a' in mars"
        ),
        FaultCase(
            "regions: [{name: mars, zones: [a, B]}]\nreplication-factor: 1",
            "1: a zone of mars is 'B'; expected \(zonesText)"
        ),
        FaultCase(
            "regions: [{name: mars, nodes: 3, zones: [a, b, c, d]}]",
            "1: zone 'd' of mars gets no node, as the region has 3; expected at most as many "
                + "zones as nodes"
        ),
        FaultCase(
            "regions: [mars, mars-a]\nnetwork: {latency: none}",
            "1: node 'mars-a' of region 'mars' has the same name as a region; "
                + "rename one of the regions"
        ),
        FaultCase(
            head + "replication-factor: three",
            "2: replication-factor is 'three'; expected a whole number from 1 to 7"
        ),
        FaultCase(
            head + "partitions-per-table: 0",
            "2: partitions-per-table is '0'; expected a whole number from 1 to 256"
        ),
        FaultCase(
            "regions: [{name: mars, nodes: 64}, {name: venus, nodes: 64}, {name: earth, nodes: 64},"
                + " {name: io, nodes: 64}, {name: moon, nodes: 64}]\n"
                + "network: {latency: none}",
            "1: 320 nodes; expected at most 256"
        ),
    ]

    private static let networks = [
        FaultCase(
            head + "network: {jitter: 5}",
            "2: jitter is '5', without a unit; expected \(durationText)"
        ),
        FaultCase(
            head + "network: {zones: 0}",
            "2: zones is '0', without a unit; expected \(durationText)"
        ),
        FaultCase(
            head + "network: {jitter: 5sek}",
            "2: jitter is '5sek', with the unknown unit 'sek'; expected \(durationText)"
        ),
        FaultCase(
            head + "network: {jitter: 61s}",
            "2: jitter is '61s', out of range; expected 0ms to 60s"
        ),
        FaultCase(
            head + "network: {jitter: -5ms}",
            "2: jitter is '-5ms'; expected \(durationText)"
        ),
        FaultCase(
            head + "network: {jitter: []}",
            "2: jitter is a list; expected \(durationText)"
        ),
        FaultCase(
            head + "network: {loss: 100%}",
            "2: loss is '100%', out of range; expected 0% to 90%"
        ),
        FaultCase(
            head + "network: {loss: 0.01}",
            "2: loss is '0.01', without a unit; expected a ratio such as 0.1% or 500ppm "
                + "(units %, ppm)"
        ),
        FaultCase(
            head + "network: {bandwidth: 0bit}",
            "2: bandwidth is '0bit', out of range; expected 1kbit to 1000Gbit"
        ),
        FaultCase(
            head + "network: {latency: awss}",
            "2: latency is 'awss'; expected aws (measured round trips), none, or a one-way delay "
                + "such as 35ms; did you mean 'aws'?"
        ),
        FaultCase(
            head + "network: {latency: 35}",
            "2: latency is '35', without a unit; expected \(durationText)"
        ),
        FaultCase(
            head + "network:\n  round-trip:\n    us-east-1: {eu-west-2: 70ms}",
            "3: round-trip lacks us-east-1 to eu-west-1; list every pair, or set 'latency' "
                + "as the default",
            "4: unknown region 'eu-west-2' under round-trip; did you mean 'eu-west-1'?"
        ),
        FaultCase(
            head + "network:\n  round-trip:\n    us-east-1: {eu-west-1: 70ms}\n"
                + "    eu-west-1: {us-east-1: 80ms}",
            "5: duplicate round-trip eu-west-1 to us-east-1, first on line 4; a round trip covers "
                + "both directions (use 'links' for one direction)"
        ),
        FaultCase(
            head + "network:\n  latency: aws\n  round-trip: {us-east-1: {us-east-1: 1ms}}",
            "4: round-trip us-east-1 to us-east-1 connects a region to itself; "
                + "expected two different regions"
        ),
        FaultCase(
            head + "network:\n  links:\n    - {from: us-east-1, too: eu-west-1, loss: 1%}",
            "4: unknown key 'too' in a link; did you mean 'to'?",
            "4: a link without 'to'; expected a region of this file"
        ),
        FaultCase(
            head + "network:\n  links:\n    - {from: us-east-1, to: eu-west-1}",
            "4: a link that changes nothing; set at least one of latency, jitter, loss, bandwidth"
        ),
        FaultCase(
            head + "network:\n  links:\n    - {from: us-east-1, to: us-east-1, loss: 1%}",
            "4: a link from a region to itself; expected two different regions"
        ),
        FaultCase(
            head + "network:\n  links:\n    - {from: us-east-1, to: eu-west-1, loss: 1%}\n"
                + "    - {from: us-east-1, to: eu-west-1, loss: 2%}",
            "5: duplicate link us-east-1 to eu-west-1, first on line 4"
        ),
        FaultCase(
            head + "network:\n  links:\n    - {from: us-east-1, to: mars, loss: 1%}",
            "4: unknown region 'mars' in a link; regions are us-east-1, eu-west-1"
        ),
    ]

    private static let others = [
        FaultCase(
            head + "durability: dsk",
            "2: durability is 'dsk'; expected one of process, disk; did you mean 'disk'?"
        ),
        FaultCase(
            head + "stamps: lamport",
            "2: stamps is 'lamport'; expected one of hybrid, wall"
        ),
        FaultCase(
            head + "clocks:\n  eu-west-1-d: {offset: +1s}",
            "3: 'eu-west-1-d' under clocks is neither a region nor a node; did you mean "
                + "'eu-west-1-a'?"
        ),
        FaultCase(
            head + "clocks:\n  eu-west-1: {offset: 5}",
            "3: offset of eu-west-1 is '5', without a unit; expected a duration such as +120ms "
                + "or -2s (units ns, us, ms, s, m, h, d)"
        ),
        FaultCase(
            head + "clocks:\n  eu-west-1: {drift: 1.5ppm}",
            "3: drift of eu-west-1 is '1.5ppm', finer than the smallest unit; expected a drift "
                + "such as 40ppm or -40ppm (unit ppm, whole numbers)"
        ),
        FaultCase(
            head + "clocks:\n  eu-west-1: {drift: 200000ppm}",
            "3: drift of eu-west-1 is '200000ppm', out of range; expected -100000ppm to "
                + "+100000ppm"
        ),
        FaultCase(
            head + "replication: slow",
            "2: replication is 'slow'; expected aws-tail, aws, none, 400ms or 400ms+300ms, "
                + "at most 60s"
        ),
        FaultCase(
            head + "replication: {delay: 2m}",
            "2: delay of replication is '2m', out of range; expected 0ms to 60s"
        ),
        FaultCase(
            head + "default-region: eu-wets-1",
            "2: default-region is 'eu-wets-1'; expected a region of this file; did you mean "
                + "'eu-west-1'?"
        ),
        FaultCase(
            head + "ports: {gateway: 80}",
            "2: port of gateway is '80'; expected a whole number from 1024 to 65535"
        ),
        FaultCase(
            head + "ports: {gatway: 8080}",
            "2: unknown key 'gatway' under ports; did you mean "
                + "'gateway'?"
        ),
        FaultCase(
            head + "ports:\n  nodes: 8100\n  peers: 8105",
            "4: ports of nodes (8100 to 8105) and of peers (8105 to 8110) overlap; "
                + "set 'ports' to separate ranges"
        ),
        FaultCase(
            head + "ports:\n  control: 8002",
            "3: ports of regions (8001 to 8002) and of control (8002) overlap; "
                + "set 'ports' to separate ranges"
        ),
        FaultCase(
            head + "ports:\n  peers: 65532",
            "3: ports of peers (65532 to 65537) exceed 65535; use a lower first port"
        ),
        FaultCase(
            head + "name: My Cluster",
            "2: name is 'My Cluster'; expected \(nameText), at most 40 bytes"
        ),
    ]
}
