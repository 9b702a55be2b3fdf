import ControlAPI
public import Topology

extension TopologySource {
    public var digest: String { TopologyFiles.digest(self.bytes) }

    /// Resolves a command-line argument to a topology.
    public static func resolve(nameOrPath word: String) throws(ClusterError) -> TopologySource {
        do throws(TopologyError) {
            return try TopologySource(nameOrPath: word)
        } catch {
            throw ClusterError(error.description, hint: "Check a file: atoll topology check FILE")
        }
    }
}
