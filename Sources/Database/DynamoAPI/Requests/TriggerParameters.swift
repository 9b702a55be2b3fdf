import HTTP
import Primitives

/// What requests set of event source mappings.
enum TriggerParameters {
    /// The members that creating and updating one have.
    static let members = """
            UUID string, EventSourceArn string, FunctionName string(1..256), Enabled boolean
            BatchSize integer(1..10000), FilterCriteria
            MaximumBatchingWindowInSeconds integer(0..300), ParallelizationFactor integer(1..10)
            StartingPosition TRIM_HORIZON|LATEST|AT_TIMESTAMP, StartingPositionTimestamp anything
            DestinationConfig, MaximumRecordAgeInSeconds integer(-1..604800)
            BisectBatchOnFunctionError boolean, MaximumRetryAttempts integer(-1..10000)
            TumblingWindowInSeconds integer(0..900), FunctionResponseTypes [string](0..1)
        """

    static func id(_ tree: RequestTree) throws(ServiceError) -> ResourceID {
        guard let id = ResourceID(text: tree.string("UUID") ?? "") else { throw .noTrigger }
        return id
    }

    static func changes(_ tree: RequestTree) throws(ServiceError) -> [TriggerChange] {
        var changes: [TriggerChange] = []
        if let name = tree.string("FunctionName") {
            changes.append(.function(try FunctionName.checked(name)))
        }
        let numbers: [(String, (Int) -> TriggerChange)] = [
            ("BatchSize", { .batchSize($0) }),
            ("MaximumBatchingWindowInSeconds", { .batchWindow($0) }),
            ("ParallelizationFactor", { .parallelization($0) }),
            ("MaximumRetryAttempts", { .retriesMax($0) }),
            ("MaximumRecordAgeInSeconds", { .ageMax($0) }),
            ("TumblingWindowInSeconds", { .tumblingWindow($0) }),
        ]
        for (name, change) in numbers {
            if let number = tree.integer(name) { changes.append(change(number)) }
        }
        if let isEnabled = tree.bool("Enabled") { changes.append(.isEnabled(isEnabled)) }
        if let bisects = tree.bool("BisectBatchOnFunctionError") {
            changes.append(.bisects(bisects))
        }
        if let types = tree.strings("FunctionResponseTypes") {
            let known = "ReportBatchItemFailures"
            guard types.allSatisfy({ $0 == known }) else {
                throw .invalidTrigger("FunctionResponseTypes may name \(known) alone")
            }
            changes.append(.reportsFailures(!types.isEmpty))
        }
        if let destination = tree.structure("DestinationConfig") {
            let name = destination.structure("OnFailure")?.string("Destination") ?? ""
            changes.append(.onFailure(name.isEmpty ? nil : try FunctionName.checked(name)))
        }
        if let criteria = tree.structure("FilterCriteria") {
            var filters: [EventPattern] = []
            for filter in criteria.structures("Filters") ?? [] {
                filters.append(try EventPattern(parsing: filter.string("Pattern") ?? ""))
            }
            changes.append(.filters(filters))
        }
        return changes
    }
}

/// What a trigger's function is named by.
enum FunctionName {
    /// The name alone, of an ARN or a part of one; an address as it is.
    static func checked(_ text: String) throws(ServiceError) -> String {
        if text.contains("://") {
            do throws(FunctionAddress.Fault) {
                _ = try FunctionAddress(text)
            } catch {
                throw .invalidTrigger(error.text)
            }
            return text
        }
        // A name, a part of an ARN or all of it, perhaps with an alias.
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        let place = parts.dropLast().firstIndex(of: "function").map { $0 + 1 } ?? 0
        let isName = place > 0 || parts.count == 1
        guard isName, place < parts.count, PlainName.isOne(parts[place])
        else {
            throw .invalidTrigger(
                "\(text) is not a valid function: a name has up to 64 letters, digits, - and _, "
                    + "and an address begins with http://"
            )
        }
        return parts[place]
    }
}

extension ServiceError {
    static func invalidTrigger(_ text: String) -> ServiceError {
        ServiceError(.invalidTrigger, text)
    }
}
