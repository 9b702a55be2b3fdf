import EventLoop
import HTTP
import RequestFaults

/// Picks the region of the current request.
extension ClientConnection {
    /// The region of a request that names none: a service copy's own, or else the first.
    private var defaultRegion: Region {
        guard let home = self.caller?.copy.region else { return self.gateway.regions[0] }
        return self.gateway.regions.first { $0.name == home } ?? self.gateway.regions[0]
    }

    /// Returns the region of the port, else that of the signature, else the default region.
    ///
    /// Returns nil after it has failed the request.
    func targetRegion() -> Region? {
        if let region = self.portRegion { return region }
        self.isSignedForAlias = false
        let scope = self.request?.credentialRegion ?? 0..<0
        if self.isProxied, let request = self.request,
            ServiceRelay.serviceName(of: request, bytes: self.parser.bytes) == nil
        {
            return self.routeViaGlobalEndpoint(from: self.parser.bytes[scope])
        }
        if scope.isEmpty { return self.defaultRegion }
        let name = self.parser.bytes[scope]
        if let region = self.gateway.regions.first(where: { $0.nameBytes.elementsEqual(name) }) {
            return region
        }
        let text = String(decoding: name, as: UTF8.self)
        self.isSignedForAlias = self.gateway.isAliasOfDefaultRegion(text)
        if self.isSignedForAlias { return self.defaultRegion }
        self.gateway.lastUnknownRegion = text
        self.fail(with: .unknownRegion(text, known: self.gateway.regions.map(\.name)))
        return nil
    }

    /// Returns the region that the global endpoint picks for a client in its signature's region.
    private func routeViaGlobalEndpoint(from scope: ArraySlice<UInt8>) -> Region? {
        let regions = self.gateway.regions
        let origin = regions.first { $0.nameBytes.elementsEqual(scope) }
        let name = self.gateway.global?.selectRegion(
            from: origin,
            connectedTo: self.routedTo,
            routedAt: &self.routedAt
        )
        self.routedTo = regions.first { $0.name == name }
        // A DNS name without an address causes a connection failure, not an HTTP error.
        if self.routedTo == nil {
            // The failure counts in the client's own region, because no region was selected.
            self.region = origin ?? regions[0]
            self.tcp.abort()
        }
        return self.routedTo
    }
}
