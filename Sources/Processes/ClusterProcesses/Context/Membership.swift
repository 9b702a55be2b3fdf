public import ClusterFiles
public import CommandKit
public import Topology

/// The current topology: the topology file, and the nodes and regions that are members.
@MainLoop public final class Membership {
    /// The topology file that was started or applied last, and its bytes.
    public private(set) var file: Topology
    public internal(set) var fileText: [UInt8] = []
    /// The members, as stored on disk.
    public private(set) var charter: Charter {
        didSet { self.charterText = Array(self.charter.text.utf8) }
    }
    /// The bytes of the charter's file, which is checked against them every second.
    private(set) var charterText: [UInt8]
    /// The file's settings for the charter's members.
    ///
    /// A removed node or region keeps its position, so an index stays valid across an `await`.
    public private(set) var topology: Topology
    public private(set) var ports: ClusterPorts
    /// Counts the changes that running processes must reload.
    public private(set) var revision = 0
    /// Serializes membership changes, upgrade steps, snapshots and disk wipes.
    public let changeTurn = Turnstile()

    init(_ file: Topology, _ charter: Charter, _ ports: ClusterPorts) {
        (self.file, self.charter, self.ports) = (file, charter, ports)
        self.charterText = Array(charter.text.utf8)
        self.topology = file.numbered(by: charter)
    }

    /// Switches to a later charter that is already on disk, and optionally to another file.
    public func advance(
        to charter: Charter,
        file: (topology: Topology, text: [UInt8])?,
        ports: ClusterPorts
    ) {
        if let file { (self.file, self.fileText) = file }
        (self.charter, self.ports) = (charter, ports)
        self.topology = self.file.numbered(by: charter)
        self.revision += 1
    }

    /// Records that a region has served, so that none of its nodes bootstraps it again.
    public func settle(_ region: String) { self.charter.settle(region) }
}
