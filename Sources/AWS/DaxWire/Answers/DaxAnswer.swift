import AWSProtocols
public import DataModel
public import DynamoAPI

/// A node, as clients are told of it.
public struct DaxEndpoint: Sendable {
    var place: Int
    var port: Int
    var zone: String
    var isPrimary: Bool

    public init(place: Int, port: Int, zone: String, isPrimary: Bool) {
        self.place = place
        self.port = port
        self.zone = zone
        self.isPrimary = isPrimary
    }
}

/// The answers that hold no items.
///
/// Every answer begins with a list of error codes; after an empty one comes the result.
public enum DaxAnswer {
    public static func endpoints(_ nodes: [DaxEndpoint], term: Int) -> [UInt8] {
        let maps = nodes.map { node in
            let fields: [CBOR] = [
                .integer(node.place), .text("localhost"), .bytes([127, 0, 0, 1]),
                .integer(node.port), .integer(node.isPrimary ? 1 : 2), .text(node.zone),
                .integer(term),
            ]
            return CBOR.map(fields.enumerated().map { CBOR.Entry(.integer($0), $1) })
        }
        return CBOR.array([]).encoded + CBOR.array(maps).encoded
    }

    public static func keySchema(_ schema: KeySchema) -> [UInt8] {
        let entries = schema.attributes.map { attribute in
            CBOR.Entry(
                .text(String(decoding: attribute.name, as: UTF8.self)),
                .text(attribute.type.attributeType.code)
            )
        }
        return CBOR.array([]).encoded + CBOR.map(entries).encoded
    }

    public static func failure(_ error: ServiceError) -> [UInt8] {
        self.failure(error, codes: self.codes(of: error.kind), reasons: nil)
    }

    /// Of an operation that was carried out, and whose answer cannot be written: the one kind of
    /// error that no client retries.
    static func finalFailure(_ error: ServiceError) -> [UInt8] {
        self.failure(error, codes: [3], reasons: nil)
    }

    /// With the item of each reason: its attributes without the key, in a byte string.
    static func cancellation(_ error: ServiceError, items: [[UInt8]?]) -> [UInt8] {
        var reasons = CBORWriter()
        reasons.begin(.array, 3 * items.count)
        for (reason, item) in zip(error.reasons, items) {
            reasons.tree(.text(reason.code.rawValue))
            reasons.tree(reason.message.map(CBOR.text) ?? .null)
            reasons.bytes += item ?? [Mark.null]
        }
        return self.failure(error, codes: self.codes(of: error.kind), reasons: reasons.bytes)
    }

    private static func failure(_ error: ServiceError, codes: [Int], reasons: [UInt8]?) -> [UInt8] {
        var out = CBORWriter()
        out.tree(.array(codes.map(CBOR.integer)))
        out.tree(.text(error.message))
        out.begin(.array, reasons == nil ? 3 : 4)
        // No request id.
        out.mark(Mark.null)
        out.tree(.text(String(error.kind.typeName.drop { $0 != "#" }.dropFirst())))
        out.int(error.kind.status)
        return out.bytes + (reasons ?? [])
    }

    /// A path through the classes of errors that clients know.
    ///
    /// It begins with 1 for what is worth another try, and with 4 for the client's own fault.
    private static func codes(of kind: ServiceError.Kind) -> [Int] {
        let database = [4, 37, 38, 39]
        return switch kind {
        case .provisionedThroughputExceeded: database + [40]
        case .resourceNotFound: database + [41]
        case .conditionalCheckFailed: database + [43]
        case .resourceInUse: database + [45]
        case .validation: database + [46]
        case .itemCollectionSizeLimitExceeded: database + [48]
        case .limitExceeded: database + [49]
        case .throttling: database + [50]
        case .transactionConflict: database + [57]
        case .transactionCancelled: database + [58]
        case .transactionInProgress: database + [59]
        case .idempotentParameterMismatch: database + [60]
        case .requestLimitExceeded: database + [61]
        case .accessDenied: [4, 37, 38, 42]
        case .internalServer: [1, 37, 38, 39, 47]
        case .serviceUnavailable, .replicatedWriteConflict: [1]
        // Only after a code that it does not know does the Python client look at the name.
        default: [4, 0]
        }
    }
}
