/// Options that many commands share, in the format of ``CommandSpec/parse(_:)``.
public enum CommonOptions {
    public static let cluster =
        "--cluster NAME: the cluster to use (default: the only one running)"
    public static let json = "--json: print JSON"
    public static let clusterAndJSON = cluster + "\n" + json
    public static let offset = "--port-offset N: add N to every port of the topology"
}
