import CommandKit
import Primitives
import RunReports
import Topology
import YAML

/// The replication lag that a run assumed, on which its RPO and its lost writes depend.
struct ReplicationLagModel: Sendable {
    /// Nil for a running cluster of a release that does not report it.
    let delay: ReplicationDelay?

    init(_ delay: ReplicationDelay) { self.delay = delay }

    /// Takes the text of a cluster's status.
    init(reported text: String?) { self.delay = text.flatMap { try? ReplicationDelay(text: $0) } }

    static let forms = "aws, aws-tail, none, 400ms or 400ms+300ms, at most 60s"

    /// As `--replication` takes it.
    var name: String {
        guard let delay = self.delay else { return "unknown" }
        return ReplicationDelay.presets.first { $0.value == delay }?.key ?? delay.text
    }

    private var isFasterThanAWS: Bool? { self.delay.map { $0.mean < ReplicationDelay.aws.mean } }

    private var text: String {
        guard let delay = self.delay else { return "unknown" }
        guard !delay.isNone else { return "none (only the network's latency)" }
        let bounds = delay.longest == delay.delay ? [delay.delay] : [delay.delay, delay.longest]
        let range = bounds.map { UnitValueParser.format(nanoseconds: $0) }.joined(separator: " to ")
        let evidence = delay == .awsTail ? "; its tail rests on three small samples" : ""
        return "\(self.name) (the network's latency plus \(range)\(evidence))"
    }

    /// The delay does not apply to MRSC tables, so `isStrong` omits the warning.
    func summary(isStrong: Bool) -> RunReport.ReplicationModel {
        let warning =
            "Replication is faster than AWS, so expect a larger RPO and more lost writes there. "
            + "Add --replication aws."
        return .init {
            $0.model = self.name
            $0.text = self.text
            $0.isFasterThanAWS = self.isFasterThanAWS
            $0.warning = self.isFasterThanAWS == true && !isStrong ? warning : nil
        }
    }
}

extension ExperimentPlan {
    /// Overrides the topology's replication delay.
    mutating func setReplicationDelay(_ delay: ReplicationDelay) {
        self.topology = self.topology.withReplicationDelay(delay)
        self.chosenReplication = delay
    }
}

extension ExperimentReader {
    /// Reads the key `replication`, in the form of the command line or of a topology.
    mutating func readReplicationDelay(_ node: YAMLNode?) -> ReplicationDelay? {
        guard let node else { return nil }
        if case .mapping = node.content { return self.readReplicationMapping(node) }
        if let delay = try? ReplicationDelay(text: node.text ?? "") { return delay }
        self.reportError(
            line: node.line,
            "replication is \(Self.describeNode(node)); expected \(ReplicationLagModel.forms)"
        )
        return nil
    }
}
