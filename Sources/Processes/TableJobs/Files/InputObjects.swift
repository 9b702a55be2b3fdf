import Compression
import ImportExportFormats
import JSON
import ObjectStore

/// Where a record stands.
struct RecordPlace {
    var key: String
    /// Among the records of its object, from 0; what ends an object has none.
    var index: Int?
    var line: Int?
}

/// The records of the objects that an import or a bulk put reads, one object after the other.
struct InputObjects {
    enum Entry {
        case put(PutRecord)
        case refused(String)
        /// The rest of the object cannot be read.
        case stopped(String)
    }

    /// The service reads as much at a time, and counts it as processed.
    private static let pieceBytes = 64 << 10

    let bucket: any Bucket
    let objects: [StoredObject]
    let totalBytes: Int
    /// Of all objects, as they are stored.
    private(set) var processedBytes = 0
    private let format: InputFormat
    private let codec: Decompressor.Codec?

    // Of the object that is open.
    private var number = 0
    private var items: ItemReader
    private var decompressor: Decompressor?
    private var fetched: ArraySlice<UInt8> = []
    private var offset = 0
    private var isFinished = false
    private var isStopped = false
    private(set) var recordCount = 0

    /// Lists the objects; `source` has `S3Bucket` and `S3KeyPrefix`.
    init(
        _ source: JSONValue?,
        format: InputFormat,
        compression: JSONValue?,
        region: String,
        _ context: JobContext
    ) throws(JobFailure) {
        let bucket = try context.bucket(named: source?["S3Bucket"], in: region)
        self.bucket = bucket
        self.objects = try JobFailure.ofBucket { () throws(BucketError) in
            try bucket.list(prefix: source?["S3KeyPrefix"]?.string ?? "")
        }
        self.totalBytes = self.objects.reduce(0) { $0 + $1.size }
        self.format = format
        self.codec = ["GZIP": .gzip, "ZSTD": .zstd][compression?.string ?? ""]
        self.items = ItemReader(format)
    }

    mutating func open(_ number: Int) {
        self.number = number
        self.items = ItemReader(self.format)
        self.decompressor = self.codec.map(Decompressor.init)
        self.fetched = []
        (self.offset, self.recordCount, self.isFinished, self.isStopped) = (0, 0, false, false)
    }

    /// Of the entry last given.
    var place: RecordPlace {
        RecordPlace(
            key: self.objects[self.number].key,
            index: self.isStopped ? nil : self.recordCount - 1,
            line: self.items.line > 0 ? self.items.line : nil
        )
    }

    /// The members of a line of progress that tell how far it is.
    var progress: JSONValue {
        [
            "bytes": .integer(self.processedBytes), "total": .integer(self.totalBytes),
            "part": .integer(self.number), "parts": .integer(self.objects.count),
        ]
    }

    /// The next entry of the open object; nil at its end.
    mutating func next() throws(JobFailure) -> Entry? {
        while !self.isStopped {
            do throws(FormatError) {
                if let record = try self.items.next() {
                    self.recordCount += 1
                    switch record {
                    case .put(let put): return .put(put)
                    case .refused(let message): return .refused(message)
                    }
                }
            } catch {
                return self.stop("\(error.message). Remainder of the file will not be processed.")
            }
            if self.isFinished { return nil }
            do {
                try self.feed()
            } catch let error as BucketError {
                guard error == .overwritten else { throw JobFailure(error.code, error.message) }
                return self.stop(error.message)
            } catch {
                self.processedBytes -= min(self.offset, Self.pieceBytes)
                return self.stop("The S3 object could not be decompressed")
            }
        }
        return nil
    }

    private mutating func stop(_ message: String) -> Entry {
        self.isStopped = true
        return .stopped(message)
    }

    private mutating func feed() throws {
        if let piece = try self.decompressor?.next() { return self.items.append(piece) }
        let object = self.objects[self.number]
        guard self.offset < object.size else {
            try self.decompressor?.finish()
            self.isFinished = true
            return self.items.finish()
        }
        if self.fetched.isEmpty {
            self.fetched = try self.bucket.read(object, from: self.offset)[...]
        }
        let piece = Array(self.fetched.prefix(Self.pieceBytes))
        self.fetched.removeFirst(piece.count)
        self.offset += piece.count
        self.processedBytes += piece.count
        if let decompressor { decompressor.append(piece) } else { self.items.append(piece) }
    }
}

/// Counts what was refused, and keeps the first reasons.
struct Refusals {
    private static let keptMax = 100

    private(set) var count = 0
    private(set) var first: [JSONValue] = []

    mutating func add(_ message: String, at place: RecordPlace) {
        self.count += 1
        guard self.first.count < Self.keptMax else { return }
        var refusal: JSONValue = ["key": .string(place.key)]
        refusal["itemIndex"] = place.index.map { .integer($0) }
        refusal["line"] = place.line.map { .integer($0) }
        // It may quote a value of any length.
        refusal["message"] = .string(String(decoding: message.utf8.prefix(500), as: UTF8.self))
        self.first.append(refusal)
    }
}
