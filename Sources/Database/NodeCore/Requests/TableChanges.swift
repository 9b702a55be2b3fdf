/// Clients' changes of tables: of each table one is in the log, and the others wait.
///
/// Each is decided by what the last one left. Proposed all at once, all but the first would be void
/// and decided anew, again and again.
struct TableChanges {
    /// Requests that wait, by the table that is being changed.
    private var waiting: [String: [CatalogRequest]] = [:]
    private(set) var waitingCount = 0

    /// - Returns: whether it is the request's turn; if not it waits.
    mutating func begin(_ request: CatalogRequest) -> Bool {
        guard self.isUnderWay(of: request.table) else {
            self.waiting[request.table] = []
            return true
        }
        self.hold([request], of: request.table)
        return false
    }

    func isUnderWay(of table: String) -> Bool { self.waiting[table] != nil }

    mutating func hold(_ requests: some Collection<CatalogRequest>, of table: String) {
        self.waiting[table, default: []] += requests
        self.waitingCount += requests.count
    }

    /// The change that was in the log has come to an end.
    ///
    /// - Returns: those that waited for it, oldest first.
    mutating func end(of table: String) -> [CatalogRequest] {
        let requests = self.waiting.removeValue(forKey: table) ?? []
        self.waitingCount -= requests.count
        return requests
    }

    /// Ends all of them.
    mutating func abandon() -> [CatalogRequest] {
        self.waiting.keys.sorted().flatMap { self.end(of: $0) }
    }
}
