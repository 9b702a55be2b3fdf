import JSON
import RunReports

/// The name of a deviation, from the trial and the requests behind it.
enum Anomaly: String {
    case twoWinners = "two winners"
    case writeSkew = "write skew"
    case lostUpdate = "lost update"
    case deleteAgainstUpdate = "a delete against an update"
    case halfTransaction = "half a transaction"
    case causalOrder = "causal order"
    case readYourWrites = "read your writes"
    case repeatedCall = "repeated call"
    case repeatedEffect = "repeated effect"
    case hiddenError = "hidden error"
    case regionsDiffer = "regions differ"
    case refusal, drift, crash, hang

    init(_ deviation: Deviation, of trial: Trial) {
        let play = deviation.play
        let outsideExcess = play.outside.contains { effects in
            effects.repeated > 0
                || effects.count > deviation.closest?.outside.first {
                    $0.service == effects.service
                }?.count ?? .max
        }
        if let incident = play.incident {
            if case .crash = incident { self = .crash } else { self = .hang }
        } else if deviation.class == .drift || deviation.class == .rejection {
            self = deviation.class == .drift ? .drift : .refusal
        } else if trial.kind == .fail,
            !(outsideExcess && play.calls.contains(where: \.plan.isHidden))
        {
            self =
                play.calls.contains { $0.isHit && $0.isAccepted } && !outsideExcess
                ? .hiddenError : .halfTransaction
        } else if trial.script.customerCount == 2, let winner = deviation.secondWinner {
            let written = { (call: Play.Call) in
                Set(call.requests.filter(\.isWrite).map { [$0.table, $0.key] })
            }
            let rivals = play.calls.filter { $0.plan.customer != winner.plan.customer }
            // A lookup of the contested value is a claim, even if each winner has its own item.
            let isClaim =
                !written(winner).isDisjoint(with: rivals.flatMap(written))
                || winner.requests.contains { $0.index != nil }
                || winner.requests.contains { $0.operation == "Scan" }
            self = isClaim ? .twoWinners : .writeSkew
        } else if outsideExcess, !deviation.hasUnexpectedOutsideCall {
            self = .repeatedCall
        } else {
            self.init(ofData: deviation, of: trial)
            // A customer who meets only the missing item has an ordinary stale read.
            guard self == .readYourWrites, trial.script.deliversPart, play.movesToSeveralItems
            else { return }
            self = play.hasTransaction ? .halfTransaction : .causalOrder
        }
    }

    private init(ofData deviation: Deviation, of trial: Trial) {
        let conflicts = deviation.play.conflicts
        if conflicts.contains(where: { $0.winner.isDelete != $0.loser.isDelete }) {
            self = .deleteAgainstUpdate
        } else if deviation.class == .transient
            || trial.script.customerCount == 1 && !deviation.dependsOnFinals
        {
            self = trial.kind == .retry || trial.kind == .race ? .repeatedEffect : .readYourWrites
        } else if deviation.hasDifferentRegions {
            self = .regionsDiffer
        } else if trial.script.customerCount == 2
            || !conflicts.isEmpty && ![.plain, .retry].contains(trial.kind)
        {
            self = .lostUpdate
        } else {
            self = [.move, .index].contains(trial.kind) ? .readYourWrites : .repeatedEffect
        }
    }

    /// Returns the usual fix.
    func fix(for trial: Trial, play: Play) -> String {
        let usesIndex = play.calls.contains { $0.requests.contains { $0.index != nil } }
        let hasCondition = !play.conflicts.isEmpty && trial.kind != .race
        return switch self {
        case .twoWinners where hasCondition:
            "Send all conditional writes of an item to one region, or use an MRSC table."
        case .twoWinners:
            "Claim the value with a conditional write to its own item, "
                + "in one region or on an MRSC table."
        case .writeSkew:
            "Keep the rule's data in one item, and write it with a condition, "
                + "in one region or on an MRSC table."
        case .lostUpdate where trial.kind == .race:
            "Update the item in one request, "
                + "or make the write conditional on the version that you read."
        case .lostUpdate: "Write each item in one region, or give each region an item of its own."
        case .deleteAgainstUpdate: "Record the deletion in a separate item that no update touches."
        case .halfTransaction where trial.script.deliversPart, .causalOrder:
            "Store data that must add up in one item, or check that all its items have arrived."
        case .halfTransaction:
            "Make the call's writes in one transaction, and call outside services after it."
        case .hiddenError: "Report success only after every write has succeeded."
        case .readYourWrites where usesIndex && trial.kind == .index:
            "Read the table by its key, instead of an index."
        // MRSC tables have no transactions.
        case .readYourWrites where play.hasTransaction: "Keep each customer in one region."
        case .readYourWrites:
            "Keep each customer in one region, or use strong reads of an MRSC table."
        case .repeatedCall where trial.kind == .plain:
            "Let each region's function or worker handle only the writes of its own region."
        case .repeatedEffect where trial.kind == .plain:
            "Let each region's function or worker handle only the writes of its own region, "
                + "and write to items of its own."
        case .repeatedCall:
            "Send the outside service an idempotency key that every retry and region derives alike."
        case .repeatedEffect:
            "Derive the item's key from the call, so that a retry writes the same item."
        case .regionsDiffer: "Keep this data in a global table, and let caches expire."
        case .refusal: "Let clients retry, if this error is intended while a region lags."
        case .drift: "Check the TTL attribute and the caches, unless this change is intended."
        case .crash: "Handle the error; the service's log has its last output."
        case .hang: "Give the service's requests a timeout, and do not wait for replication."
        }
    }
}

extension Deviation {
    /// A call that succeeded, and that the most similar play on one copy refuses.
    fileprivate var secondWinner: Play.Call? {
        self.play.calls.first { call in
            call.hasEffect && call.status ?? 400 < 400
                && self.slots.contains(.call(customer: call.plan.customer, step: call.plan.step))
                && self.closest?.call(like: call).map { $0.status ?? 0 >= 400 || !$0.hasEffect }
                    == true
        }
    }

    /// Whether the play called a service once that the most similar play on one copy never calls.
    fileprivate var hasUnexpectedOutsideCall: Bool {
        self.play.outside.contains { effects in
            effects.count == 1
                && self.closest?.outside.first { $0.service == effects.service }?.count == 0
        }
    }

    /// Whether some regions' final reads are right, and others are not.
    var hasDifferentRegions: Bool {
        let regions = Set(
            self.slots.compactMap { if case .final(let region, _, _) = $0 { region } else { nil } }
        )
        return !regions.isEmpty && regions.count < self.play.finals.count
    }
}

extension Play {
    /// Whether the calls in the second region may use more than one item.
    fileprivate var movesToSeveralItems: Bool {
        let requests = self.calls.filter { $0.plan.region == 1 }.flatMap(\.requests)
        return Set(requests.map { [$0.table, $0.key] }).count > 1
            || requests.contains { !$0.operation.hasSuffix("Item") || $0.key == nil }
    }

    fileprivate var hasTransaction: Bool {
        self.calls.contains { $0.requests.contains { $0.operation == "TransactWriteItems" } }
    }

    func call(like other: Call) -> Call? {
        self.calls.last {
            $0.plan.customer == other.plan.customer && $0.plan.step == other.plan.step
                && $0.plan.isHidden == other.plan.isHidden
        }
    }

    /// The versions of one item that two regions wrote before either had received the other's.
    var conflicts: [(winner: Delivery, loser: Delivery)] {
        self.deliveries.compactMap { loser in
            self.deliveries.last {
                $0.item == loser.item && $0.position == loser.position
                    && $0.source == loser.destination
                    && $0.destination == loser.source && $0.timestamp > loser.timestamp
            }.map { ($0, loser) }
        }
    }
}
