/// A node's `/_atoll/` routes, which the supervisor and the gateway call.
public enum NodeAPI {}

/// The gateway's `/_atoll/` routes, which the supervisor calls.
public enum GatewayAPI {}

/// A DAX node's `/_atoll/` routes, which the supervisor calls.
public enum DaxNodeAPI {}
