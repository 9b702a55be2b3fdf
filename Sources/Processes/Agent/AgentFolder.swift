import ClusterFiles
import CommandKit
import ControlAPI
import Glibc
import JSON
import KMSService
import Topology

/// All that an agent keeps on its host's disk.
///
/// ```
/// data/            the node's
/// disk.json        whose folder it is, the name of this disk, and the cluster's founders
/// topology.yaml    what the agent was started with, for the node
/// charter, services/kms.json    as in a cluster's directory
/// starts.json      how often the other nodes of its region were started
/// node.log         what the node has printed lately
/// ready            is there while the node serves
/// ```
struct AgentFolder {
    let path: String
    /// Cluster and node.
    private let owner: String
    private let shape: String
    private(set) var word: Founding.Word
    /// A node has had data here: if there are none, they are lost.
    private(set) var hasBegun = false
    /// Those of KMS.
    private(set) var keys = SavedKeys()

    private var directory: ClusterDirectory { ClusterDirectory(path: self.path) }
    private var diskFile: String { self.path + "/disk.json" }
    private var keysFile: String { "\(self.directory.services)/\(RegionKeys.shelfName).json" }
    var data: String { self.path + "/data" }
    var log: String { self.path + "/node.log" }
    var topologyFile: String { self.directory.topologyFile }
    var charterFile: String { self.directory.charterFile }

    /// Files that a first start leaves before it has made anything do not count.
    var holdsData: Bool { Files.exists(self.data + "/identity") }

    /// How often the data were started and stopped.
    var start: UInt32? { StartLedger.number(in: self.data) }

    /// Takes the folder for as long as this process lives, and makes what is missing.
    init(_ path: String, for node: String, of topology: Topology, text: [UInt8])
        throws(ClusterError)
    {
        self.path = Files.absolute(path)
        self.owner = "\(node) of \(topology.name)"
        self.word = Founding.Word(disk: randomName())
        self.shape = AgentReport.shape(of: topology)
        try self.lock()
        try self.read()
        do throws(FileError) {
            try self.save()
            try Files.keep(text, in: self.topologyFile)
            let charter = Charter(founding: topology, cluster: topology.name)
            try Files.keep(Array(charter.text.utf8), in: self.charterFile)
        } catch {
            throw ClusterError(error.description, hint: Self.elsewhere)
        }
        self.keys = SavedKeys((try? JSONValue(parsing: Files.read(self.keysFile))) ?? [:])
        self.show(isReady: false)
    }

    private static let elsewhere = "Give each agent its own writable directory: --data FOLDER"

    private func lock() throws(ClusterError) {
        do throws(FileError) {
            try Files.createDirectory(self.path)
        } catch {
            throw ClusterError(error.description, hint: Self.elsewhere)
        }
        // Never closed.
        let folder = open(self.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard flock(folder, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
        throw ClusterError("another agent is using \(self.path)", hint: Self.elsewhere)
    }

    private mutating func read() throws(ClusterError) {
        let saved = try? JSONValue(parsing: Files.read(self.diskFile))
        // Others may have founded the cluster with this name, unheard.
        if saved?["owner"]?.string == self.owner, let disk = saved?["disk"]?.string {
            self.word.disk = disk
        }
        // Before it knows of that, nothing binds.
        if let saved, let disk = saved["disk"]?.string, let founders = saved["founders"]?.array {
            guard saved["owner"]?.string == self.owner else {
                let other = saved["owner"]?.string ?? "another node"
                throw ClusterError("\(self.path) belongs to \(other)", hint: Self.elsewhere)
            }
            guard saved["shape"]?.string == self.shape else {
                throw ClusterError(
                    "\(self.path) was created with different regions, nodes, node order or "
                        + "replication factor",
                    hint: "Start the agent with its previous topology; or delete the data "
                        + "directories of all agents, which erases all data."
                )
            }
            self.word = Founding.Word(disk: disk, founders: founders.map { $0.string ?? "" })
            self.hasBegun = saved["hasBegun"]?.bool ?? true
        }
        guard self.holdsData else { return }
        self.hasBegun = true
        // Data show that there is a cluster, whoever has founded it.
        self.word.founders = self.word.founders ?? []
    }

    private func save() throws(FileError) {
        var json: JSONValue = [
            "owner": .string(self.owner), "shape": .string(self.shape),
            "disk": .string(self.word.disk), "hasBegun": .bool(self.hasBegun),
        ]
        json["founders"] = self.word.founders.map { .array($0.map { .string($0) }) }
        try Files.keep(json.serialized(), in: self.diskFile)
    }

    /// Nothing has changed when it throws.
    private mutating func change(_ body: (inout AgentFolder) -> Void) throws(FileError) {
        var changed = self
        body(&changed)
        try changed.save()
        self = changed
    }

    mutating func join(_ founders: [String], hasBegun: Bool) throws(FileError) {
        try self.change { ($0.word.founders, $0.hasBegun) = (founders, hasBegun) }
    }

    /// Notices that the node has made its data.
    mutating func noteData() throws(FileError) {
        if !self.hasBegun, self.holdsData { try self.change { $0.hasBegun = true } }
    }

    /// Deletes the node's data in one step: an interruption leaves no half of them.
    mutating func erase() throws(FileError) {
        // A disk that is full has room only afterwards.
        try? self.noteData()
        self.hasBegun = self.hasBegun || self.holdsData
        try self.directory.discard(self.data)
        // A founder that has not begun keeps its name.
        if self.hasBegun { try self.becomeAnother() }
    }

    /// Makes an empty disk one that has taken a lost one's place, and whose starts count anew.
    mutating func becomeAnother() throws(FileError) {
        try self.change { ($0.word.disk, $0.hasBegun) = (randomName(), true) }
    }

    /// Makes an erased disk one that has never been in a cluster.
    mutating func forget() throws(FileError) {
        try self.keep(SavedKeys())
        try self.change { ($0.word, $0.hasBegun) = (Founding.Word(disk: randomName()), false) }
    }

    mutating func keep(_ keys: SavedKeys) throws(FileError) {
        try Files.createDirectory(self.directory.services)
        try Files.keep(keys.json.serialized(), in: self.keysFile)
        self.keys = keys
    }

    /// For whoever watches without a key, as the probes of Kubernetes do.
    func show(isReady: Bool) {
        let file = self.path + "/ready"
        guard Files.exists(file) != isReady else { return }
        try? isReady ? Files.write([], to: file) : Files.remove(file)
    }
}

/// A name that nobody else gives.
func randomName() -> String { String(UInt64.random(in: 0 ... .max), radix: 36) }
