import Compression
import ImportExportFormats
import ObjectStore

/// Writes lines to compressed objects, and begins another object when one is large.
///
/// An object is kept in memory until it is whole, so that it is put in one step.
struct GzipObjects {
    private static let objectBytesMax = 32 << 20
    private static let plainBytesMax = 256 << 10

    private(set) var files: [ExportLayout.DataFile] = []
    /// Of the objects that were put.
    private(set) var bytes = 0
    /// Of the object that is not put yet.
    private(set) var lineCount = 0
    private let bucket: any Bucket
    private let key: (_ number: Int) -> String
    private var gzip = GzipWriter()
    private var plain: [UInt8] = []
    private var compressed: [UInt8] = []

    init(_ bucket: any Bucket, key: @escaping (_ number: Int) -> String) {
        self.bucket = bucket
        self.key = key
    }

    mutating func addLine(_ append: (inout [UInt8]) -> Void) throws(JobFailure) {
        if self.compressed.count >= Self.objectBytesMax { try self.close() }
        append(&self.plain)
        self.lineCount += 1
        if self.plain.count >= Self.plainBytesMax { self.compress() }
    }

    private mutating func compress() {
        self.compressed += self.gzip.append(self.plain)
        self.plain.removeAll(keepingCapacity: true)
    }

    /// Puts the object, also an empty one.
    mutating func close() throws(JobFailure) {
        self.compress()
        self.compressed += self.gzip.finish()
        let (key, object, count) = (self.key(self.files.count), self.compressed, self.lineCount)
        (self.gzip, self.compressed, self.lineCount) = (GzipWriter(), [], 0)
        let etag = try JobFailure.ofBucket { [bucket] () throws(BucketError) in
            try bucket.write(object, to: key)
        }
        self.files.append(
            .init(key: key, itemCount: count, md5: Digest.checksum(of: object), etag: etag)
        )
        self.bytes += object.count
    }
}
