/// Lines of queries and scans.
extension HistoryReader {
    private static let relations = HistoryKeyword.all(of: RowRange.Relation.self)

    mutating func pageRequest() throws(LineError) -> PageRequest {
        let name = try self.table()
        guard let order = self.optionalName(.order) else { throw self.missingFieldError(.order) }
        var request = PageRequest(
            id: try self.number(.id),
            client: try self.client(),
            region: try self.region(),
            table: name,
            order: order,
            time: try self.requiredTime()
        )
        request.index = self.optionalName(.index)
        request.prefix = self.optionalName(.prefix)
        request.range = try self.rowRange()
        if case .number(let number) = self.parser[.segment] {
            request.segment = HistoryScanSegment(number, of: try self.number(.segments))
        }
        request.filter = self.optionalName(.filter)
        request.isPartial = self.flag(.partial)
        request.isBackward = self.flag(.backward)
        request.isConsistent = self.flag(.consistent)
        if case .number(let limit) = self.parser[.limit] { request.limit = limit }
        request.after = self.optionalName(.after)
        return request
    }

    private mutating func rowRange() throws(LineError) -> RowRange? {
        guard case .name = self.parser[.where] else { return nil }
        let allowed = "<, <=, >, >=, between or begins"
        let relation = try self.keyword(.where, among: Self.relations, allowed)
        guard let from = self.optionalName(.from) else { throw self.missingFieldError(.from) }
        let to = self.optionalName(.to)
        guard relation != .between || to != nil else { throw self.missingFieldError(.to) }
        return RowRange(relation, from, to: to)
    }
}
