/// What a node's disk is to its cluster: a founder's, one that has come since, or a stranger's.
///
/// One that has lost its disk must not vote as its former self, which has made promises. On one
/// machine the supervisor knows which it is. Here nobody does, so each empty disk gets a name, and
/// a cluster is founded with a list of these: whoever is not on it has come later. The first name
/// on the list tells this founding from any other.
public enum Founding: Equatable, Sendable {
    /// Nobody has a list, and these nodes, who might, are not heard.
    case waits(for: [Int])
    /// It is on this list.
    case founds([String])
    /// It joins as one that has lost its disk.
    case rejoins([String])
    /// It has been in this cluster before.
    case goesOn([String])
    /// It has been in an earlier one, which the others have forgotten.
    case foreign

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
    ///   - node: whose disk it is.
    ///   - words: of all nodes, itself among them; nil for those that are not heard.
    public init(of node: Int, among words: [Word?]) {
        let own = words[node]
        // Its own first, which wins a tie. An empty list is one that was lost.
        let lists = ([own] + words.indices.filter { $0 != node }.map { words[$0] })
            .compactMap { $0?.founders }
        let names = lists.compactMap(\.first)
        let counts = names.map { name in names.count { $0 == name } }
        let name = zip(names, counts).first { $1 == counts.max() }?.0
        let common = lists.filter { $0.first == name }
        if let known = own?.founders {
            self = known.isEmpty || known.first == name ? .goesOn(common[0]) : .foreign
        } else if let other = common.first(where: { $0.dropFirst(node).first != own?.disk }) {
            // To rejoin is always safe.
            self = .rejoins(other)
        } else if let list = common.first {
            self = .founds(list)
        } else if words.contains(nil) {
            self = .waits(for: words.indices.filter { words[$0] == nil })
        } else {
            self = .founds(words.compactMap { $0?.disk })
        }
    }
}
