extension APIError {
    public static let noGlobalEndpoint = APIError(
        409,
        "this cluster has no global endpoint",
        hint: "Restart it with one: atoll down; atoll up --global-endpoint failover"
    )
}
