/// What a node's disk is to its cluster: a founder's, one that has come since, or a stranger's.
///
/// One that has lost its disk must not vote as its former self, which has made promises. On one
/// machine the supervisor knows which it is. Here nobody does, so each empty disk gets a name, and
/// a cluster is founded with a list of these: whoever is not on it has come later. The first name
/// on the list tells this founding from any other.
public enum Founding: Equatable, Sendable {
    /// Nobody has a list, and these nodes, who might, are not heard.
    case waits(for: [Int])
    /// Too few of its region are heard with its list to tell a disk that was put back; these are
    /// not. Its node could not serve without them either.
    case doubts(without: [Int])
    /// It is on this list.
    case founds([String])
    /// It joins as one that has lost its disk.
    case rejoins([String])
    /// It has been in this cluster before.
    case goesOn([String])
    /// It has been in an earlier one, which more than half of all have forgotten.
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
    ///   - region: the nodes of its region, itself among them.
    ///   - words: of all nodes; nil for those that are not heard.
    public init(of node: Int, in region: [Int], among words: [Word?]) {
        let own = words[node]
        // Its own first, which wins a tie. An empty list is one that was lost.
        let lists = ([own] + words.indices.filter { $0 != node }.map { words[$0] })
            .compactMap { $0?.founders }
        let names = lists.compactMap(\.first)
        let counts = names.map { name in names.count { $0 == name } }
        let name = zip(names, counts).first { $1 == counts.max() }?.0
        let common = lists.filter { $0.first == name }
        let ownName = own?.founders?.first ?? name
        let apart = region.filter { other in
            words[other].map { $0.founders?.first ?? ownName != ownName } ?? true
        }
        if lists.isEmpty {
            let absent = words.indices.filter { words[$0] == nil }
            self = absent.isEmpty ? .founds(words.compactMap { $0?.disk }) : .waits(for: absent)
        } else if ownName != name, 2 * common.count > words.count {
            self = .foreign
        } else if 2 * apart.count >= region.count {
            self = .doubts(without: apart)
        } else if let known = own?.founders {
            self = .goesOn(known.isEmpty ? common[0] : known)
        } else if let other = common.first(where: { $0.dropFirst(node).first != own?.disk }) {
            // To rejoin is always safe.
            self = .rejoins(other)
        } else {
            self = .founds(common[0])
        }
    }

    /// More than half of all have its list: no later meeting can find it foreign.
    public static func isConfirmed(_ node: Int, among words: [Word?]) -> Bool {
        guard let name = words[node]?.founders?.first else { return false }
        return 2 * words.count { $0?.founders?.first == name } > words.count
    }
}
