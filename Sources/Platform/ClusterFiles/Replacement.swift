public import CommandKit

/// Puts a snapshot's files in the place of a cluster's own: all of them, or none.
///
/// One rename decides it. Whoever starts the cluster next finishes what was decided, and the former
/// files are deleted only once the new ones have served.
public struct Replacement: Sendable {
    private let directory: ClusterDirectory

    /// The name that the data were made under, which stays in them wherever they are loaded.
    public static let originName = "origin"
    /// The snapshot's topology, for starts that name no other.
    public static let topologyName = "snapshot.yaml"

    public init(in directory: ClusterDirectory) { self.directory = directory }

    /// Where commands put files together, each in the folder of its process id.
    public var staging: String { self.directory.path + "/staging" }
    public var topology: String { self.directory.path + "/" + Self.topologyName }
    public var former: String { self.directory.path + "/former" }
    private var decided: String { self.directory.path + "/loading" }

    public var origin: String? {
        let bytes = try? Files.read(self.directory.path + "/" + Self.originName)
        return bytes.map { String(decoding: $0, as: UTF8.self) }
    }

    /// From here on each entry of that folder replaces its namesake, whatever happens.
    public func decide(for staged: String) throws(FileError) {
        try Files.remove(self.decided)
        try Files.remove(self.former)
        try Files.move(staged, to: self.decided)
    }

    /// Carries out what was decided, if anything was; no process may use the files.
    public func finish() throws(FileError) {
        guard Files.exists(self.decided) else { return }
        try Files.createDirectory(self.former)
        // After a power cut, no move below may be on the disk without the decision.
        try Files.sync(self.directory.path)
        for name in Files.names(in: self.decided) {
            let place = self.directory.path + "/" + name
            if Files.exists(place) {
                try Files.remove(self.former + "/" + name)
                try Files.move(place, to: self.former + "/" + name)
            }
            try Files.move(self.decided + "/" + name, to: place)
        }
        try Files.remove(self.decided)
        try Files.sync(self.directory.path)
    }
}
