import JSON
import ObjectStore

extension JobContext {
    /// The client's original request.
    var request: JSONValue { self.spec["request"] ?? [:] }

    func bucket(named name: JSONValue?, in region: String) throws(JobFailure) -> any Bucket {
        let location = BucketLocation(
            folder: try self.spec.requiredField("buckets", as: \.string),
            s3: self.spec["s3"]?.string,
            region: region
        )
        return try JobFailure.mapBucketErrors { () throws(BucketError) in
            try location.bucket(named: name?.string ?? "")
        }
    }
}

extension JobFailure {
    static func mapBucketErrors<Result>(_ work: () throws(BucketError) -> Result) throws(JobFailure)
        -> Result
    {
        do {
            return try work()
        } catch {
            throw JobFailure(error.code, error.message)
        }
    }
}
