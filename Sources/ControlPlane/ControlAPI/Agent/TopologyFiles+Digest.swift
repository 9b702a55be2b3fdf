import Primitives
public import Topology

extension TopologyFiles {
    public static func digest(_ bytes: [UInt8]) -> String {
        String(XXHash64.hash(bytes), radix: 16)
    }
}
