import HTTP

/// Collects the pages of ListObjectsV2, and rejects any listing that may be incomplete.
struct S3Listing {
    /// S3 may return pages without objects, but an endless series of them is an error.
    private static let emptyPagesMax = 1_000
    /// This exceeds S3's largest object, and the sizes of a whole listing still fit an `Int`.
    private static let objectBytesMax = 1 << 46

    private let prefix: String
    private let endpoint: String
    private var byKey: [[UInt8]: StoredObject] = [:]
    private var tokens: Set<[UInt8]> = []
    private var emptyPages = 0
    /// The query string of the next page; nil once the listing is complete.
    private(set) var nextQuery: String?

    init(prefix: String, endpoint: String) {
        self.prefix = prefix
        self.endpoint = endpoint
        self.nextQuery = self.query
    }

    /// Each object once, in the order of the keys' bytes.
    var objects: [StoredObject] {
        self.byKey.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    }

    /// XML cannot represent every key, so keys are requested in URL encoding.
    private var query: String {
        "encoding-type=url&list-type=2&prefix=\(PercentCoding.encoded(self.prefix))"
    }

    mutating func addPage(_ body: [UInt8]) throws(BucketError) {
        guard body.firstRange(of: "<ListBucketResult".utf8) != nil else {
            throw BucketError("Unavailable", "The server at \(self.endpoint) is not an S3 endpoint")
        }
        let page = XMLFragment(body)
        let entries = page.elements(named: "Contents")
        guard body.firstRange(of: "</ListBucketResult>".utf8) != nil,
            entries.count == body.ranges(of: "<Contents".utf8).count
        else { throw self.invalidListingError("a page is cut off or malformed") }
        let (known, isEncoded) = (self.byKey.count, page.normalizedText("EncodingType") == "url")
        for entry in entries {
            let object = try self.parseObject(entry, isEncoded: isEncoded)
            self.byKey[Array(object.key.utf8)] = object
        }
        guard self.byKey.count <= StoredObject.listedMax else { throw .tooManyObjects }
        if self.byKey.count == known { self.emptyPages += 1 }
        guard self.emptyPages <= Self.emptyPagesMax else {
            throw self.invalidListingError(
                "more than \(Self.emptyPagesMax) pages have no new object"
            )
        }
        self.nextQuery = try self.continuationToken(after: page).map {
            "continuation-token=\(PercentCoding.encoded($0))&" + self.query
        }
    }

    private func parseObject(_ entry: XMLFragment, isEncoded: Bool) throws(BucketError)
        -> StoredObject
    {
        guard var key = entry.elementText(named: "Key"), !key.isEmpty,
            let size = entry.normalizedText("Size").flatMap({ Int($0) }),
            0...Self.objectBytesMax ~= size
        else { throw self.invalidListingError("an object has no Key or no valid Size") }
        if isEncoded { key = PercentCoding.decoded(Array(key.utf8)[...]) }
        guard key.utf8.starts(with: self.prefix.utf8) else {
            throw self.invalidListingError("a key does not start with the requested prefix")
        }
        let etag = entry.elementText(named: "ETag")?.unicodeScalars.filter {
            ("#"..."~").contains($0)
        }
        return StoredObject(key: key, size: size, version: etag.map { String($0) } ?? "")
    }

    private mutating func continuationToken(after page: XMLFragment) throws(BucketError) -> String?
    {
        let isTruncated = page.normalizedText("IsTruncated")
        guard isTruncated != "false" else { return nil }
        guard let token = page.elementText(named: "NextContinuationToken"), !token.isEmpty else {
            guard isTruncated != nil else { return nil }
            throw self.invalidListingError("a truncated page has no NextContinuationToken")
        }
        guard self.tokens.insert(Array(token.utf8)).inserted else {
            throw self.invalidListingError("a continuation token repeats")
        }
        return token
    }

    private func invalidListingError(_ reason: String) -> BucketError {
        BucketError(
            "InvalidListing",
            "The S3 endpoint at \(self.endpoint) returned an invalid listing: \(reason). "
                + "Check that it supports ListObjectsV2."
        )
    }
}

extension XMLFragment {
    /// The text of an element in lowercase, without the whitespace around it.
    fileprivate func normalizedText(_ name: String) -> String? {
        self.elementText(named: name).map {
            $0.split(whereSeparator: \.isWhitespace).joined(separator: " ").lowercased()
        }
    }
}
