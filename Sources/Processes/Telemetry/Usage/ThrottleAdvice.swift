import CommandKit
import Throttling
import UserText

/// Advice for a table or index whose reads or writes were throttled.
struct ThrottleAdvice {
    let subject: TableOrIndexID
    let reason: ThrottleReason

    func formatAdvice(for consumption: CapacityConsumption, throttledKeys: HotKeys) -> String {
        let use = self.reason.use
        let update =
            "aws dynamodb update-table --region \(self.subject.region) "
            + "--table-name \(self.subject.table)"
        let pressure =
            self.subject.index != nil && use == .write
            ? "a throttled index also throttles writes to its table; " : ""
        switch self.reason.cause {
        case .provisioned:
            return pressure
                + "provision more \(use) capacity, enable auto scaling, or switch to on-demand: "
                + "\(update) --billing-mode PAY_PER_REQUEST"
        case .maxOnDemand:
            let name = use == .read ? "MaxReadRequestUnits" : "MaxWriteRequestUnits"
            return pressure + "raise or remove the maximum on-demand throughput"
                + (self.subject.index == nil
                    ? ": \(update) --on-demand-throughput \(name)=-1" : ", \(name)")
        case .accountLimit:
            return pressure
                + "this is the account's per-table quota: on AWS, request a quota increase"
        case .keyRange:
            let throttles = { (key: HotKeys.Key) in use == .read ? key.reads : key.writes }
            let hot = throttledKeys.hottest.first {
                2 * throttles($0) >= consumption.throttledCount(use)
            }
            guard let hot else {
                return pressure + "a partition is at its limit, or traffic has more than doubled: "
                    + "spread the keys more evenly, or raise the warm throughput beforehand"
            }
            return pressure
                + "more capacity does not help the key "
                + "\(TextEscaper.escapeForTerminal(hot.text, max: 60)): "
                + (use == .read
                    ? "cache it, use eventually consistent reads, or keep copies under several "
                        + "keys"
                    : "spread its writes over several keys, as in atoll demo hot-partition")
        }
    }
}
