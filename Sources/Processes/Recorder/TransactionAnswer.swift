import DynamoAPI
import HTTP
import History
import JSON

/// What became of the parts of a transaction, as its response tells it, action by action.
struct TransactionAnswer {
    /// Empty when no versions are told.
    private let versions: [VersionEntry]
    private let body: JSONValue?

    init(_ response: HTTPResponse, _ bytes: [UInt8]) {
        self.versions = VersionFields.entries(in: bytes[response.versions]) ?? []
        self.body = try? JSONValue(parsing: bytes, in: response.body)
    }

    /// Of a transaction that succeeded.
    func outcomes(of parts: [RecordedOperation]) -> [RecordedOutcome] {
        let isRepeated = self.repeatsAnother(parts)
        let reads = self.body?["Responses"]?.array
        return parts.enumerated().map { index, part in
            let version = self.version(index)
            if isRepeated {
                return part.kind == .get
                    ? RecordedOutcome(verdict: .done)
                    : RecordedOutcome(verdict: .unknown, error: "Repeated")
            }
            var outcome = RecordedOutcome(verdict: .done)
            if part.kind.isWrite {
                outcome.stamp = AnswerReader.stamp(version.stamp)
                outcome.previous = version.former
                outcome.keepsOldName = part.write == nil && !version.write.isEmpty
            } else if let reads {
                outcome.stamp = AnswerReader.stamp(version.stamp)
                let isShown = index < reads.count && reads[index]["Item"] != nil
                outcome.version = version.current(isShown: isShown, isPartial: part.isPartial)
            } else {
                outcome.stamp = AnswerReader.stamp(version.previousStamp)
                outcome.version = version.former
            }
            return outcome
        }
    }

    /// Whether a request has written nothing, because another one with its token had: when that one
    /// took effect, nobody knows.
    ///
    /// Only a delete that finds nothing gets no stamp otherwise.
    private func repeatsAnother(_ parts: [RecordedOperation]) -> Bool {
        let writes = parts.indices.filter { parts[$0].kind.isWrite }
        return !writes.isEmpty && writes.allSatisfy { self.version($0).stamp.isEmpty }
    }

    /// Of a transaction that was cancelled; nil when the response is another refusal.
    func cancellation(of parts: [RecordedOperation], _ error: String) -> [RecordedOutcome]? {
        guard let reasons = self.body?["CancellationReasons"]?.array, reasons.count == parts.count
        else { return nil }
        return reasons.enumerated().map { index, reason in
            guard reason["Code"]?.string == "ConditionalCheckFailed" else {
                return RecordedOutcome(verdict: .refused, error: error)
            }
            var outcome = RecordedOutcome(verdict: .refused, error: Refusal.conditionFailed)
            if !self.versions.isEmpty { outcome.previous = self.version(index).former }
            return outcome
        }
    }

    private func version(_ index: Int) -> VersionEntry {
        index < self.versions.count ? self.versions[index] : VersionEntry()
    }
}
