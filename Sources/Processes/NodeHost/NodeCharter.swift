import PartitionStore
import RocksStore
import Topology

/// Under which numbers a node serves: those that its data were made with, and no others.
struct NodeCharter {
    let charter: Charter
    /// What the data directory says of itself; nil for one that is empty or missing.
    let known: StoreIdentity?

    /// Reads what the data directory was made with and holds it against the topology.
    ///
    /// - Throws: every key that does not fit, with both values.
    init(_ options: NodeOptions, _ topology: Topology) throws(NodeHostError) {
        do throws(StoreError) {
            self.known = try StoreIdentity.read(from: options.data)
        } catch {
            throw NodeHostError(error)
        }
        let stored = self.known.flatMap { Charter(text: $0.charter) }
        let told = try Self.told(options)
        if let told, let stored,
            !told.continues(stored)
                || told.id(ofNode: options.node) != stored.id(ofNode: options.node)
        {
            throw NodeHostError(
                "\(options.data) has different region and node ids than "
                    + "\(options.charter ?? "") lists; use its own cluster's --charter file"
            )
        }
        // Who is told a charter is one of the nodes that it names, whatever the file says.
        if let told {
            self.charter = told
            return
        }
        let base = stored ?? Charter(founding: topology, cluster: options.cluster)
        let mismatches = base.mismatches(with: topology)
        guard mismatches.isEmpty else {
            let list = mismatches.map { "\($0.key): \($0.made), not \($0.asked)" }
            throw NodeHostError(
                "the data was created with a different topology than \(options.topology): "
                    + list.joined(separator: "; ")
            )
        }
        guard let charter = base.admitting(topology) else {
            throw NodeHostError("this cluster has had too many regions; create a new cluster")
        }
        self.charter = charter
    }

    /// What a node that runs is to go by now: a later version of its charter, which still has it.
    static func later(than former: Charter, _ options: NodeOptions) throws(NodeHostError) -> Charter
    {
        guard let told = try Self.told(options) else { return former }
        guard told.continues(former),
            told.id(ofNode: options.node) == former.id(ofNode: options.node)
        else {
            throw NodeHostError("\(options.charter ?? "") conflicts with this node's membership")
        }
        do throws(StoreError) {
            try StoreIdentity.note(charter: told.text, in: options.data)
        } catch {
            // It is only a copy, for the case that the cluster's is lost.
            log("cannot save the membership: \(error.message)")
        }
        return told
    }

    /// The topology's file as it is now.
    static func file(_ options: NodeOptions) throws(NodeHostError) -> Topology {
        do throws(TopologyError) {
            return try Topology.load(nameOrPath: options.topology, defaultName: options.cluster)
        } catch {
            throw NodeHostError(error.description)
        }
    }

    private static func told(_ options: NodeOptions) throws(NodeHostError) -> Charter? {
        guard let path = options.charter else { return nil }
        do throws(TopologyError) {
            return try Charter.load(path: path)
        } catch {
            throw NodeHostError(error.description)
        }
    }
}
