import AWSProtocols
import JSON

/// What a request for a list is answered: items in the order of their keys, from its token on.
enum Page {
    static func of<Key: Comparable & LosslessStringConvertible>(
        _ items: [(key: Key, json: JSONValue)],
        as name: String,
        _ call: ServiceCall
    ) throws(ServiceFailure) -> JSONValue {
        let size = Int(call.value("maxResults") ?? "\(Quotas.pageMax)")
        guard let size, (1...Quotas.pageMax).contains(size) else {
            throw .invalid("'maxResults' must be within a range of 1 to \(Quotas.pageMax).")
        }
        let (all, token) = (items.sorted { $0.key < $1.key }, call.value("nextToken"))
        guard let page = ServicePage(of: all, after: token, size: size, key: { $0.key }) else {
            throw .invalid("Invalid nextToken.")
        }
        return page.json(name, token: "nextToken") { $0.json }
    }
}
