public import Primitives
public import YAML

extension ReplicationDelay {
    /// A delay that, with the network latency between most regions, approximates DynamoDB's lag.
    ///
    /// AWS publishes only "typically within a second or less" (`DG/V2globaltables_HowItWorks`), and
    /// no distribution.
    public static let aws = ReplicationDelay(delay: .milliseconds(400), jitter: .milliseconds(300))

    /// The mean of ``aws``, with a tail that reaches the 2.5 s of AWS's older guide.
    ///
    /// One change in a hundred waits over a second. Only three small samples support this.
    public static let awsTail =
        ReplicationDelay(
            delay: .milliseconds(300),
            jitter: .milliseconds(200),
            tail: .milliseconds(100)
        )

    public static let presets = ["aws": aws, "aws-tail": awsTail, "none": none]

    public static let forms = "aws-tail, aws, none, 400ms or 400ms+300ms, at most 60s"

    /// Reads the command line's form: a preset, or `DELAY[+JITTER[+TAIL]]`.
    public init(text: String) throws(QuantityError) {
        if let known = Self.presets[text] {
            self = known
            return
        }
        let parts = text.split(separator: "+", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 3 else { throw .malformed }
        self.init(delay: try UnitValueParser.parseDuration(parts[0]))
        if parts.count > 1 { self.jitter = try UnitValueParser.parseDuration(parts[1]) }
        if parts.count > 2 { self.tail = try UnitValueParser.parseDuration(parts[2]) }
        guard max(self.delay, self.jitter, self.tail) <= TopologyLimits.latencyMax else {
            throw .tooLarge
        }
    }

    /// The name, and what it adds to the network's latency.
    public var summary: String {
        guard !self.isNone else { return "none (only the network's latency)" }
        let bounds = self.longest == self.delay ? [self.delay] : [self.delay, self.longest]
        let range = bounds.map { UnitValueParser.format(nanoseconds: $0) }.joined(separator: " to ")
        return "\(self.name) (the network's latency plus \(range))"
    }

    /// The name of the preset, or else ``text``.
    public var name: String { Self.presets.first { $0.value == self }?.key ?? self.text }

    /// The form that ``init(text:)`` parses.
    public var text: String {
        if self.isNone { return "none" }
        let count = self.tail > 0 ? 3 : self.jitter > 0 ? 2 : 1
        return [self.delay, self.jitter, self.tail].prefix(count)
            .map { UnitValueParser.format(nanoseconds: $0) }.joined(separator: "+")
    }
}

extension YAMLConfigReader {
    /// Reads a preset, a time such as `400ms+300ms`, or a mapping.
    public mutating func readReplicationDelay(_ node: YAMLNode?) -> ReplicationDelay? {
        guard let node else { return nil }
        if case .mapping = node.content { return self.readReplicationMapping(node) }
        if let delay = try? ReplicationDelay(text: node.text ?? "") { return delay }
        self.reportError(
            line: node.line,
            "replication is \(Self.describeNode(node)); expected \(ReplicationDelay.forms)"
        )
        return nil
    }

    /// Reads `{delay: 400ms, jitter: 300ms, tail: 100ms}`.
    private mutating func readReplicationMapping(_ node: YAMLNode) -> ReplicationDelay {
        let fields = self.readFields(node, of: "replication", known: TopologyReader.replicationKeys)
        return ReplicationDelay(
            delay: self.readDuration(fields?["delay"], of: "delay of replication") ?? 0,
            jitter: self.readDuration(fields?["jitter"], of: "jitter of replication") ?? 0,
            tail: self.readDuration(fields?["tail"], of: "tail of replication") ?? 0
        )
    }
}

extension TopologyReader {
    static let replicationKeys = ["delay", "jitter", "tail"]
}
