import JSON

/// The bounds on a request beyond its length, which the decoder checks while it parses.
///
/// A body of 16 MB can hold millions of values, and a decoded value is far larger than its text.
/// ``RequestReader`` enforces these bounds for every operation.
public enum RequestLimits {
    /// The JSON values of a request, apart from those inside items and attribute values.
    ///
    /// It leaves room for 100 actions whose two expressions of 4 KB consist of placeholders.
    static let valuesMax = 250_000
    /// The JSON values of a request that is read as a tree; the largest table takes under 2,000.
    public static let treeValuesMax = 20_000
    /// The bytes of an error message, which can quote the request; a whole item's set still fits.
    static let messageBytesMax = 1 << 20

    /// Whether a component other than a node may parse a request's body into a `JSONValue`.
    ///
    /// A valid request always qualifies. An invalid one does unless it has a great many values.
    public static func allowsTree(of operation: String, body: Range<Int>, in bytes: [UInt8]) -> Bool
    {
        guard JSONReader.hasMoreValues(than: self.valuesMax, in: bytes[body]) else { return true }
        return OperationRegistry.all.contains {
            $0.name == operation && (try? OperationDecoder.decode($0, body: body, in: bytes)) != nil
        }
    }

    /// Returns an error message, without its middle if it exceeds ``messageBytesMax``.
    static func abbreviated(_ message: String) -> String {
        guard message.utf8.count > self.messageBytesMax else { return message }
        // Messages give the cause before or after the quotation.
        let keptBytes = 1_024
        return String(decoding: message.utf8.prefix(keptBytes), as: UTF8.self) + "..."
            + String(decoding: message.utf8.suffix(keptBytes), as: UTF8.self)
    }
}

extension ServiceError {
    /// Returns the error for a request with more than `limit` JSON values.
    static func tooManyValues(limit: Int) -> ServiceError {
        .validation(
            "The request has more than \(limit) JSON values outside its items; shorten its lists "
                + "and maps, or send several requests"
        )
    }
}
