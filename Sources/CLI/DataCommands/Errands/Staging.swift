import CommandKit
import ControlAPI
import Glibc
import ObjectStore

/// A command's own folder in a bucket, through which a file passes on its way in or out.
final class Staging {
    static let bucket = "atoll-staging"

    /// What all its keys begin with, before a slash.
    let folder: String
    private let bucket: any Bucket
    private var count = 0

    init(_ errand: Errand) throws(ClusterError) {
        let overview = try errand.overview()
        self.bucket = try Self.created(Self.bucket, overview, errand)
        // Several clusters may have one S3.
        let home = "\(errand.cluster.controlPort)/"
        self.folder = home + "\(getpid())-\(ProcessTable.startTime(of: getpid()))"
        guard !overview.jobs.contains(where: \.isUnderWay) else { return }
        // What commands have left that were ended while the cluster was at work for them.
        for object in (try? self.bucket.list(prefix: home)) ?? [] {
            let owner = object.key.dropFirst(home.count).prefix { $0 != "/" }.split(separator: "-")
            guard owner.count == 2, let pid = Int32(owner[0]),
                !ProcessTable.isAlive(pid, startTime: UInt64(owner[1]))
            else { continue }
            try? self.bucket.remove(object.key)
        }
    }

    /// Makes a bucket unless it is there, and tells where it is: a folder, or `s3://NAME`.
    static func provide(bucket name: String, _ errand: Errand) throws(ClusterError) -> String {
        let overview = try errand.overview()
        _ = try self.created(name, overview, errand)
        return overview.s3 == nil ? overview.buckets + "/" + name : "s3://" + name
    }

    private static func created(
        _ name: String,
        _ overview: BackupList,
        _ errand: Errand
    ) throws(ClusterError) -> any Bucket {
        let place = BucketPlace(
            folder: overview.buckets,
            s3: overview.s3,
            region: errand.regions[0]
        )
        return try self.doing { () throws(BucketError) in
            let bucket = try place.bucket(named: name)
            try bucket.create()
            return bucket
        }
    }

    private static func doing<Value>(
        _ work: () throws(BucketError) -> Value
    ) throws(ClusterError) -> Value {
        do { return try work() } catch { throw ClusterError(error.message, hint: "") }
    }

    /// Where ``add(_:)`` puts objects.
    var items: String { self.folder + "/items/" }

    /// One more object; they are listed in the order in which they came.
    func add(_ bytes: [UInt8]) throws(ClusterError) {
        self.count += 1
        let key = self.items + String(1_000_000 + self.count).dropFirst() + ".json"
        _ = try Self.doing { () throws(BucketError) in try self.bucket.write(bytes, to: key) }
    }

    /// Copies all that it holds, each object as a file.
    func copy(into target: String) throws(ClusterError) {
        // Manifests last: where they are, all is.
        let objects = try self.objects()
        for object in objects.filter(Self.isData) + objects.filter({ !Self.isData($0) }) {
            let path = target + object.key.dropFirst(self.folder.count)
            try? Files.createDirectory(Files.directory(of: path))
            let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
            guard file >= 0 else { throw Input.failure("write", path) }
            defer { close(file) }
            try self.copy(object, to: file, named: path)
        }
    }

    /// The data files of the export that it holds, one behind the other.
    func data() throws(ClusterError) -> Input {
        guard let file = tmpfile().map(fileno) else { throw Input.failure("write", "in /tmp") }
        for object in try self.objects() where Self.isData(object) {
            try Interrupt.check()
            try self.copy(object, to: file, named: "in /tmp")
        }
        return Input("the export", open: file)
    }

    func remove() {
        for object in (try? self.objects()) ?? [] { try? self.bucket.remove(object.key) }
    }

    private static func isData(_ object: StoredObject) -> Bool { object.key.hasSuffix(".gz") }

    private func objects() throws(ClusterError) -> [StoredObject] {
        try Self.doing { () throws(BucketError) in try self.bucket.list(prefix: self.folder + "/") }
    }

    private func copy(_ object: StoredObject, to file: Int32, named path: String)
        throws(ClusterError)
    {
        var offset = 0
        while offset < object.size {
            let piece = try Self.doing { () throws(BucketError) in
                try self.bucket.read(object, from: offset)
            }
            guard Files.write(piece, to: file) else { throw Input.failure("write", path) }
            offset += piece.count
        }
    }
}
