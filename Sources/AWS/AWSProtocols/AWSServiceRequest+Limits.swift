import JSON

/// Bounds the tree that a request decodes to, which can be a hundred times as large as its body.
extension AWSServiceRequest {
    /// The values in a body; PutMetricData needs the most, with 400 for each of 1,000 metrics.
    public static let valuesMax = 400_000

    /// The protocols in which a service can receive its input.
    enum BodyFormat { case cbor, json, query }

    /// The format of the body for a service that supports all three.
    var bodyFormat: BodyFormat {
        if self.segments.dropLast().last == "operation" { return .cbor }
        return self.target.isEmpty ? .query : .json
    }

    /// Whether the body is too large to decode; counting builds no values.
    public var hasTooManyValues: Bool {
        // Every value takes at least one byte.
        guard self.body.count > Self.valuesMax else { return false }
        // Services with only JSON read it whatever the path and the target are.
        if JSONReader.hasMoreValues(than: Self.valuesMax, in: self.body[...]) { return true }
        switch self.bodyFormat {
        case .json: return false
        case .cbor: return self.cborItemCount > Self.valuesMax
        case .query: return self.queryNamePartCount > Self.valuesMax
        }
    }

    /// The number of CBOR items, counted until it exceeds the limit.
    private var cborItemCount: Int {
        self.body.withUnsafeBytes { bytes in
            var (cursor, count) = (CBORCursor(bytes), 0)
            while count <= Self.valuesMax, let head = cursor.readHeaderIfComplete() {
                count += 1
                if head.major == .bytes || head.major == .text {
                    guard cursor.readBytesIfComplete(head.argument) != nil else { break }
                }
            }
            return count
        }
    }

    /// An upper bound on the dotted parts of the parameter names, counted up to the limit.
    private var queryNamePartCount: Int {
        var (count, isInName) = (1, true)
        for byte in self.body {
            switch byte {
            case UInt8(ascii: "&"): (count, isInName) = (count + 1, true)
            case UInt8(ascii: "="): isInName = false
            // A percent sign can encode a dot.
            case UInt8(ascii: "."), UInt8(ascii: "%"): count += isInName ? 1 : 0
            default: break
            }
            if count > Self.valuesMax { break }
        }
        return count
    }
}
