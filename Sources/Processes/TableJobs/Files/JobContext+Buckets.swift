import JSON
import ObjectStore

extension JobContext {
    /// The client's request, as it came.
    var request: JSONValue { self.order["request"] ?? [:] }

    func bucket(named name: JSONValue?, in region: String) throws(JobFailure) -> any Bucket {
        let place = BucketPlace(
            folder: try self.order.required("buckets", \.string),
            s3: self.order["s3"]?.string,
            region: region
        )
        return try JobFailure.ofBucket { () throws(BucketError) in
            try place.bucket(named: name?.string ?? "")
        }
    }
}

extension JobFailure {
    static func ofBucket<Result>(_ work: () throws(BucketError) -> Result) throws(JobFailure)
        -> Result
    {
        do {
            return try work()
        } catch {
            throw JobFailure(error.code, error.message)
        }
    }
}
