/// Whether a node with an empty disk begins its cluster, or has lost what it had.
///
/// One that has lost its disk must not vote as its former self, which has made promises. On one
/// machine the supervisor knows which it is. Here nobody does, so each empty disk gets a name, and
/// a cluster is founded with a list of these: whoever is not on it has come later.
public enum Founding: Equatable, Sendable {
    /// Nobody has a list, and these nodes, who might, are not heard.
    case waits(for: [Int])
    /// It is on this list.
    case founds([String])
    /// It joins as one that has lost its disk.
    case rejoins([String])

    /// What an agent tells others.
    public struct Word: Equatable, Sendable {
        public var disk: String
        public var founders: [String]?

        public init(disk: String, founders: [String]? = nil) {
            self.disk = disk
            self.founders = founders
        }
    }

    /// - Parameters:
    ///   - node: whose disk is empty.
    ///   - words: of all nodes, itself among them; nil for those that are not heard.
    public init(of node: Int, among words: [Word?]) {
        let lists = words.compactMap { $0?.founders }
        let own = words[node]?.disk
        // To rejoin is always safe.
        if let other = lists.first(where: { $0.dropFirst(node).first != own }) {
            self = .rejoins(other)
        } else if let list = lists.first {
            self = .founds(list)
        } else if words.contains(nil) {
            self = .waits(for: words.indices.filter { words[$0] == nil })
        } else {
            self = .founds(words.compactMap { $0?.disk })
        }
    }
}
