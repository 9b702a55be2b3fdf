/// Options that many commands have, as ``CommandSpec/all(in:)`` reads them.
public enum CommonOptions {
    public static let cluster =
        "--cluster NAME: which cluster, when several run here (default: the only one)"
    public static let json = "--json: print JSON for programs"
    public static let clusterAndJSON = cluster + "\n" + json
    public static let offset = "--port-offset N: add N to every port of the topology"
}
