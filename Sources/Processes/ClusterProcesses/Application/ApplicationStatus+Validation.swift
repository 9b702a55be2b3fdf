import ControlAPI

extension ApplicationStatus {
    private static let textBytesMax = 128

    /// Rejects a status that is too large, or whose text is unsafe to print.
    func validate(regions known: [String]) throws(APIError) {
        guard self.copies.count <= Self.copiesMax else {
            throw APIError(400, "an application can have at most \(Self.copiesMax) copies")
        }
        let routed = self.router?.regions.map(\.region) ?? []
        let regions = self.copies.map(\.region) + routed + [self.router?.target].compactMap { $0 }
        let names = [self.run] + self.copies.map(\.service)
        var texts = names + regions + self.copies.map(\.state)
        if let router = self.router { texts += [router.url, router.service, router.policy] }
        guard !names.contains("") else { throw APIError(400, "a run or a service has no name") }
        for text in texts.map(\.utf8)
        where text.count > Self.textBytesMax || !text.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) {
            throw APIError(
                400,
                "each text must have at most \(Self.textBytesMax) printable ASCII characters"
            )
        }
        if let unknown = regions.first(where: { !known.contains($0) }) {
            throw APIError(400, "there is no region \(unknown)")
        }
        guard Set(self.copies.map(\.name)).count == self.copies.count,
            Set(routed).count == routed.count
        else { throw APIError(400, "a copy, or a region of the router, is listed twice") }
        let flows = self.router?.flows ?? []
        let areValid = flows.allSatisfy { flow in
            [flow.from, flow.to].allSatisfy(known.contains)
                && [flow.callsPerSecond, flow.failuresPerSecond].allSatisfy((0.0...1e9).contains)
        }
        guard areValid, flows.count <= known.count * known.count else {
            throw APIError(400, "each flow needs its own pair of known regions, and valid rates")
        }
        for region in self.router?.regions ?? [] where !(0...1e9).contains(region.callsPerSecond) {
            throw APIError(400, "\"callsPerSecond\" must be between 0 and one billion")
        }
    }
}
