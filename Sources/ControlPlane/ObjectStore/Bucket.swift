import HTTP

/// A bucket failure with the code that DynamoDB reports, such as `S3NoSuchBucket`.
public struct BucketError: Error, Equatable, Sendable {
    public var code: String
    public var message: String

    init(_ code: String, _ message: String) {
        self.code = "S3" + code
        self.message = message
    }

    static func noSuchBucket(advice: String) -> BucketError {
        BucketError(
            "NoSuchBucket",
            "The specified bucket does not exist (Service: Amazon S3; Status Code: 404; "
                + "Error Code: NoSuchBucket). \(advice)"
        )
    }

    static let tooManyObjects = BucketError(
        "TooManyObjects",
        "More than \(StoredObject.listedMax) objects have the prefix"
    )

    /// The error for an object that changed after it was listed.
    public static let overwritten = BucketError(
        "PreconditionFailed",
        "The S3 object could not be imported because it was overwritten"
    )
}

/// An object as it was listed.
public struct StoredObject: Equatable, Sendable {
    /// The maximum number of objects that DynamoDB imports.
    static let listedMax = 50_000

    public let key: String
    public let size: Int
    /// Changes when the object does.
    let version: String
}

/// Objects by their keys; every call blocks.
public protocol Bucket {
    /// Creates the bucket if it does not exist.
    func create() throws(BucketError)
    /// The objects whose keys begin with some text, in the order of their keys' bytes.
    func list(prefix: String) throws(BucketError) -> [StoredObject]
    /// Reads between one byte and a few megabytes, from an offset within the object.
    func read(_ object: StoredObject, from offset: Int) throws(BucketError) -> [UInt8]
    func etag(of object: StoredObject) throws(BucketError) -> String
    /// Writes an object atomically and returns its ETag.
    @discardableResult func write(_ bytes: [UInt8], to key: String) throws(BucketError) -> String
    /// Deletes an object; a missing object is not an error.
    func remove(_ key: String) throws(BucketError)
}

/// Where a cluster's buckets are: in a folder, or at the S3 that its topology names.
public struct BucketLocation: Sendable {
    private let folder: String
    private let address: String?
    private let region: String

    public init(folder: String, s3 address: String?, region: String) {
        self.folder = folder
        self.address = address
        self.region = region
    }

    /// Returns a bucket without checking that it exists.
    public func bucket(named name: String) throws(BucketError) -> any Bucket {
        guard !name.isEmpty, !name.hasPrefix("."), PercentCoding.encoded(name) == name else {
            throw BucketError("InvalidBucketName", "The specified bucket is not valid: \(name)")
        }
        guard let address else {
            return FolderBucket(folder: "\(self.folder)/\(name)")
        }
        guard let endpoint = LocalhostURL(address) else {
            throw BucketError("Unavailable", "\(address) is not of the form \(LocalhostURL.form)")
        }
        return S3Bucket(
            name: name,
            endpoint: endpoint,
            signer: S3RequestSigner(region: self.region)
        )
    }
}
