import Topology

extension ClusterDirectory {
    /// Rejects a name that a cluster and its directory cannot have.
    public static func validate(clusterName name: String) throws(ClusterError) {
        let isName =
            !name.isEmpty && name.utf8.count <= TopologyLimits.clusterNameBytesMax
            && name.utf8.allSatisfy { byte in
                (0x61...0x7A).contains(byte) || (0x30...0x39).contains(byte) || byte == 0x2D
            }
        guard isName else {
            throw ClusterError(
                "\"\(name)\" is not a valid cluster name",
                hint: "Use lower-case letters, digits and hyphens, at most 40."
            )
        }
    }
}
