public import CommandKit
import Glibc
public import JSON

/// What the first start from a snapshot does beside all that any start does.
///
/// Its nodes elect at once, and send other regions nothing until the snapshot's faults are in force
/// again: what was queued stays so.
public struct Arrival: Sendable {
    /// In the cluster's directory, until the cluster has served.
    public static let fileName = "arrival.json"

    public let name: String
    /// The process of the supervisor that was asked to load it; zero for none.
    private let asked: Int
    public let faults: [JSONValue]

    public init(of name: String, asked: Int, faults: [JSONValue]) {
        (self.name, self.asked, self.faults) = (name, asked, faults)
    }

    public init?(in directory: ClusterDirectory) {
        let path = directory.path + "/" + Self.fileName
        guard let json = try? JSONValue(parsing: Files.read(path)) else { return nil }
        let name = json["name"]?.string ?? "?"
        self.init(of: name, asked: json["asked"]?.int ?? 0, faults: json.list("faults"))
    }

    public var json: JSONValue {
        ["name": .string(self.name), "asked": .integer(self.asked), "faults": .array(self.faults)]
    }

    /// This process has served a moment ago, and everybody knows its endpoints.
    public var isReset: Bool { self.asked == Int(getpid()) }

    /// The cluster serves: nothing is left to do or to go back to.
    public static func forget(in directory: ClusterDirectory) {
        // What stays only takes room, or makes the next start an arrival too.
        try? Files.remove(directory.path + "/" + self.fileName)
        try? Files.remove(Replacement(in: directory).former)
    }
}
