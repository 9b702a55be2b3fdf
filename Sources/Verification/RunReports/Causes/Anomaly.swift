/// A way in which an application on several copies of its data differs from one on a single copy.
///
/// This is the one table of names and fixes for demos, `atoll run --all-orders` and the causes of
/// a timed run. The raw values are released JSON values.
public enum Anomaly: String, Sendable {
    case twoWinners = "two winners"
    case lostUpdate = "lost update"
    case writeSkew = "write skew"
    case halfTransaction = "half a transaction"
    case staleRead = "stale read"

    /// A special case of ``lostUpdate``.
    case deleteAgainstUpdate = "a delete against an update"
    /// A special case of ``deleteAgainstUpdate``.
    case expiryAgainstUpdate = "an expiry against an update"
    /// A special case of ``staleRead``.
    case causalOrder = "causal order"
    /// A special case of ``staleRead``.
    case readYourWrites = "read your writes"

    case repeatedCall = "repeated call"
    case repeatedEffect = "repeated effect"
    case hiddenError = "hidden error"
    case regionsDiffer = "regions differ"
    case keyCollision = "key collision"
    case refusal, drift, crash, hang
    /// The requests do not single out any of the others.
    case undetermined = "no single cause"

    /// An observation that calls for another fix than an anomaly's usual one.
    public enum Circumstance: Sendable {
        /// No single item had a condition that could have excluded the second winner.
        case unguardedClaim
        /// Each write to the contested item had a condition.
        case conditions
        /// The contested item is updated by atomic increments.
        case counter
        /// The contested item is a list or a set, to which calls add elements.
        case collection
        /// A call that usually only reads has written.
        case writingRead
        /// A call read the contested item, and then wrote it without a condition.
        case readThenWrite
        /// The application already writes the item in one region, or on an MRSC table.
        case singleWriter
        case strongTable
        /// A copy wrote by itself because it could not reach another region.
        case localFallback
        /// A call used an outside service before its first write.
        case outsideCall
        /// A copy responded without a request to DynamoDB.
        case cache
        /// A table lacks a replica in a region that serves calls.
        case regionalTable
        /// A request failed in the middle of a call.
        case failedRequest
        /// A read used an index that had not caught up.
        case laggingIndex
        /// The application writes transactions, which MRSC tables do not have.
        case transactions
        /// The work repeated without any fault, because every region does it.
        case workInEveryRegion
    }

    /// The anomalies that statements alone can show, each with its definition.
    ///
    /// One order of statements can show several, and then the first one names it.
    public static let ofStatements: KeyValuePairs<Anomaly, String> = [
        .twoWinners:
            "Two writes to one item succeed, although each one's condition excludes the other.",
        .lostUpdate: "Two regions write one item, and the last writer discards the other write.",
        .writeSkew:
            "Each transaction checks an item that another one has already changed elsewhere.",
        .halfTransaction: "A region has only some of a transaction's writes.",
        .staleRead: "A statement misses a write that another region has already acknowledged.",
    ]

    /// Returns one sentence on what to change, which the application does not already do.
    public func fix(given circumstances: Set<Circumstance> = []) -> String {
        let has = circumstances.contains
        return switch self {
        case .twoWinners where has(.localFallback), .lostUpdate where has(.localFallback),
            .writeSkew where has(.localFallback), .deleteAgainstUpdate where has(.localFallback),
            .repeatedEffect where has(.localFallback), .readYourWrites where has(.localFallback):
            "Refuse the call while the item's home region is unreachable, instead of serving it in "
                + "another region."
        case .twoWinners, .lostUpdate, .writeSkew: self.fixOfConflict(given: circumstances)
        case .halfTransaction where has(.outsideCall):
            "Store the intent before you call the outside service, and finish it with an "
                + "idempotency key."
        case .halfTransaction where has(.failedRequest) && has(.strongTable):
            "Store the call's data in one item, because MRSC tables have no transactions."
        case .halfTransaction where has(.failedRequest):
            "Make the call's writes in one transaction, and call outside services after it."
        case .halfTransaction, .causalOrder:
            "Store data that must add up in one item, or check that all its items have arrived."
        case .staleRead where has(.laggingIndex), .readYourWrites where has(.laggingIndex):
            "Read the table by its key, instead of an index."
        case .regionsDiffer where has(.cache): "Let the service's cache expire, or read the table."
        case .regionsDiffer where has(.regionalTable), .readYourWrites where has(.regionalTable):
            "Keep this data in a global table."
        case .regionsDiffer: "Let each region read the items that the other regions write too."
        case .staleRead where has(.strongTable), .readYourWrites where has(.strongTable):
            "Read with ConsistentRead, and keep no copy of the item between calls."
        case .staleRead: "Read in the region that writes, or use strong reads of an MRSC table."
        case .deleteAgainstUpdate where has(.singleWriter):
            "Make the update conditional on attribute_exists, so that it cannot create the item."
        case .deleteAgainstUpdate: "Record the deletion in a separate item that no update touches."
        case .expiryAgainstUpdate:
            "Write the confirmed data to a new item that never expires, instead of changing the "
                + "expiry of the old one."
        case .readYourWrites where has(.transactions): "Keep each customer in one region."
        case .readYourWrites:
            "Keep each customer in one region, or use strong reads of an MRSC table."
        case .repeatedCall where has(.workInEveryRegion):
            "Let each region's function or worker handle only the writes of its own region."
        case .repeatedCall:
            "Send the outside service an idempotency key that every retry and region derives alike."
        case .repeatedEffect where has(.workInEveryRegion):
            "Let each region's function or worker handle only the writes of its own region, "
                + "and write to items of its own."
        case .repeatedEffect where has(.conditions) && !has(.singleWriter):
            "Send every try of a call to one region, or store its effect as an item whose key "
                + "the call determines."
        case .repeatedEffect:
            "Derive the item's key from the call, so that a retry writes the same item."
        case .keyCollision: "Give each region a range of IDs of its own, or use random IDs."
        case .hiddenError: "Report success only after every write has succeeded."
        case .refusal: "Let clients retry, if this error is intended while a region lags."
        case .drift: "Check the TTL attribute and the caches, unless this change is intended."
        case .crash: "Handle the error; the service's log has its last output."
        case .hang: "Give the service's requests a timeout, and do not wait for replication."
        case .undetermined:
            "The requests do not single out a cause, so compare them with the service's code."
        }
    }

    /// Returns the fix of two winners, of a lost update, or else of write skew.
    private func fixOfConflict(given circumstances: Set<Circumstance>) -> String {
        let has = circumstances.contains
        // The regions that may write an item, unless the application has already settled that.
        let orStrong = has(.transactions) ? "" : " or on an MRSC table"
        let writer = has(.singleWriter) ? "" : ", in one region" + orStrong
        return switch self {
        case .twoWinners where has(.readThenWrite):
            "Make the write conditional on the state that you read\(writer)."
        case .twoWinners where has(.unguardedClaim):
            "Claim the value with a conditional write to its own item\(writer)."
        case .twoWinners where has(.singleWriter):
            "Write the condition so that it fails after the other call's write."
        case .twoWinners:
            "Send all conditional writes of an item to one region"
                + (has(.transactions) ? "." : ", or use an MRSC table.")
        case .lostUpdate where has(.writingRead):
            "Do not store anything when a read finds no item, because it may not have arrived yet."
        case .lostUpdate where has(.collection) && !has(.singleWriter):
            "Store each element as an item of its own, or add to the item in one region\(orStrong)."
        case .lostUpdate where has(.readThenWrite) && has(.singleWriter):
            "Update the item in one request, "
                + "or make the write conditional on the version that you read."
        case .lostUpdate where has(.readThenWrite):
            "Make the write conditional on the version that you read\(writer), or give each change "
                + "an item of its own."
        case .lostUpdate where has(.singleWriter):
            "Make the write conditional on the version that the call has read."
        case .lostUpdate where has(.counter):
            "Give each region a counter of its own, or update the counter in one region\(orStrong)."
        case .lostUpdate: "Write each item in one region, or give each region an item of its own."
        case .writeSkew where has(.transactions) && has(.conditions) && !has(.singleWriter):
            "Send all transactions on these items to one region, because a condition sees only "
                + "its own region's writes."
        default:
            "Keep the rule's data in one item, and write it with a condition\(writer)."
        }
    }
}
