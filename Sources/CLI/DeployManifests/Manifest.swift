/// The files of one export.
struct Manifest {
    struct File {
        var name: String
        var bytes: [UInt8]

        var text: String { String(decoding: self.bytes, as: UTF8.self) }
    }

    /// Identifies a file that a later export may replace.
    ///
    /// Every release writes this prefix, so it must not change. The rest of the line may.
    static let markPrefix = "# Written by \"atoll topology export\";"

    /// The header line of generated files.
    static let mark = "\(Self.markPrefix) the next export replaces this file."

    /// Has the mark, and says how to use it.
    var main: File
    var others: [File] = []

    var files: [File] { [self.main] + self.others }
}

extension Manifest.File {
    /// A text with its last line feed.
    init(_ name: String, _ lines: String) {
        self.init(name: name, bytes: Array((lines + "\n").utf8))
    }

    var isScript: Bool { self.bytes.starts(with: "#!".utf8) }
}

/// What `scripts/release.d/Containerfile` has made of the image, and where things go in it.
enum Container {
    static let user = 10_001
    static let volume = "/data"
    /// Below the volume's root, which may belong to somebody else.
    static let nodeData = volume + "/node"
    static let readyFile = nodeData + "/ready"
    static let topologyFolder = "/etc/atoll"
    static let topologyName = "topology.yaml"
    static let topology = topologyFolder + "/" + topologyName

    /// The words of the container that has the endpoints, as a list in YAML.
    static let attach = "[up, \(topology), --attach, --listen, 0.0.0.0]"
}

extension String {
    func indented(by count: Int) -> String {
        let blanks = String(repeating: " ", count: count)
        return self.split(separator: "\n").map { blanks + $0 }.joined(separator: "\n")
    }
}

extension Sequence {
    /// A line, or several, for each element.
    func lines(_ text: (Element) -> String) -> String { self.map(text).joined(separator: "\n") }
}
