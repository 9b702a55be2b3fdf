import ExperimentMetrics

/// Explains repeated calls to an outside service by the regions that they came from.
struct RepeatedCallCauses {
    let report: RunReport

    /// Returns the cause for one service, or for the one with the most repeated calls.
    func explain(service name: String?) -> FailureCause? {
        let services = (self.report.outside ?? []).filter { $0.name == name ?? $0.name }
        guard let service = services.max(by: { $0.repeated < $1.repeated }), service.repeated > 0,
            let path = service.once
        else { return nil }
        let isAcross = service.isMostlyAcrossRegions
        let count =
            isAcross
            ? service.repeatedAcrossRegions : service.repeated - service.repeatedAcrossRegions
        var sentence =
            "\(CauseText.count(count, of: "call")) to \(service.name) repeated the \(path) of a "
            + "call from \(isAcross ? "another" : "the same") region"
        if let key = service.idempotent { sentence += ", with a different \(key) or none" }
        let redelivered = self.report.metric(.deliveredTwice)?.bounds?.low ?? 0
        if redelivered > 0 {
            sentence +=
                ", and trigger functions processed "
                + "\(CauseText.count(Int(redelivered), of: "change")) more than once"
        }
        if service.repeatedInAudit > 0 {
            sentence += "; \(service.repeatedInAudit) came during the final recheck or verify"
        }
        return FailureCause(
            kind: .repeatedCall,
            subject: [service.name, isAcross ? "regions" : "region"],
            sentence: sentence,
            remedy: Self.remedy(for: service, path: path, hasRedelivery: redelivered > 0)
        )
    }

    private static func remedy(
        for service: RunReport.OutsideService,
        path: String,
        hasRedelivery: Bool
    ) -> String {
        if let key = service.idempotent {
            return "Derive \(key) from \(path), so that every retry and region sends the same key."
        }
        guard service.isMostlyAcrossRegions else {
            return "Claim each \(path) with a conditional write before the call, or send an "
                + "idempotency key that a retry keeps."
        }
        return hasRedelivery
            ? "Let each region handle only its own writes, or send an idempotency key."
            : "Send an idempotency key, or claim each \(path) in an MRSC table before the call."
    }
}
