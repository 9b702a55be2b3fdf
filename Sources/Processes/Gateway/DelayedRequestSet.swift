/// The requests that an endpoint fault has delayed and whose clients will get no response.
///
/// A request stays here until the gateway sends it to a node, rejects it or drops it.
struct DelayedRequestSet {
    private let countMax: Int
    private let bytesMax: Int
    private var requests: [ObjectIdentifier: (client: ClientConnection, bytes: Int)] = [:]
    private var bytes = 0

    init(_ limits: GatewayLimits) {
        self.countMax = limits.lateRequestsMax
        self.bytesMax = limits.lateRequestBytesMax
    }

    /// Adds a client's current request unless it is here already; returns false at a limit.
    mutating func add(_ client: ClientConnection) -> Bool {
        guard self.requests[ObjectIdentifier(client)] == nil else { return true }
        let bytes = client.bufferedBytes
        guard self.requests.count < self.countMax, self.bytes + bytes <= self.bytesMax else {
            client.region?.lateRequestsDropped += 1
            return false
        }
        self.requests[ObjectIdentifier(client)] = (client, bytes)
        self.bytes += bytes
        return true
    }

    mutating func remove(_ client: ClientConnection) {
        self.bytes -= self.requests.removeValue(forKey: ObjectIdentifier(client))?.bytes ?? 0
    }

    func clients(of region: Region) -> [ClientConnection] {
        self.requests.values.map(\.client).filter { $0.region === region }
    }
}
