import DynamoAPI
import HTTP
import RequestFaults

/// The stale read that a request asks for with its `atoll-fault` parameter.
struct RequestedStaleRead {
    let effect: RequestFaultEffect
    private(set) var filter: RequestFilter

    /// Parses a request's query; returns nil if it has no such parameter.
    init?(query: ArraySlice<UInt8>) throws(ServiceError) {
        let parameters = PercentCoding.parseQueryParameters(in: query)
        func queryParameter(_ name: String) -> String? {
            parameters.first { $0.name == name }?.value
        }
        guard let name = queryParameter(RequestFaultEffect.parameter) else { return nil }
        guard let effect = RequestFaultEffect(rawValue: name),
            effect == .staleRead || effect == .staleIndex
        else {
            throw .validation(
                "\(RequestFaultEffect.parameter): a node applies only stale-read and stale-index; "
                    + "send other effects to the gateway"
            )
        }
        self.effect = effect
        self.filter = RequestFilter(table: queryParameter("table"))
        do throws(KeyPattern.SyntaxError) {
            if let key = queryParameter("key") { self.filter.key = try KeyPattern(key) }
        } catch {
            throw .validation("\(RequestFaultEffect.parameter): \(error.message)")
        }
    }
}
