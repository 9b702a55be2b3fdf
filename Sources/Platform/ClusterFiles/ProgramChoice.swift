public import CommandKit
public import ControlAPI

/// Which binary each node is started with, whoever starts it, for as long as the supervisor runs.
///
/// The supervisor's own, until `atoll cluster upgrade` chooses another.
public struct ProgramChoice {
    private struct Change {
        var program: Program
        var former: Program
        /// The cluster was seen whole with it.
        var isProven = false
    }

    public let shelf: ProgramShelf
    /// The file that the supervisor was started from.
    private let origin: String
    private var changes: [String: Change] = [:]
    /// For nodes that are added: the last one that all nodes ran.
    private var common = Program.own

    public init(_ directory: ClusterDirectory, origin: String) {
        self.shelf = ProgramShelf(directory)
        self.origin = origin
    }

    public func program(of node: String) -> Program { self.changes[node]?.program ?? self.common }

    /// What a node ran before its last upgrade; nil when there was none.
    public func former(of node: String) -> Program? { self.changes[node]?.former }

    /// It was given another binary, and the cluster was not seen whole since.
    public func isInDoubt(_ node: String) -> Bool { self.changes[node]?.isProven == false }

    /// The file to start a binary from now.
    ///
    /// That of the supervisor may have been built anew; then its own binary is copied first.
    public func file(toStart program: Program) throws(ClusterError) -> String {
        if Program.ownPath != self.origin { try self.shelf.addOwn() }
        return self.path(of: program)
    }

    public func path(of program: Program) -> String {
        let isOrigin = program.build == Program.own.build && !self.shelf.has(program.build)
        return isOrigin ? self.origin : self.shelf.file(of: program.build)
    }

    public mutating func choose(_ program: Program, for node: String) {
        let present = self.program(of: node)
        // The way back leads to what has worked.
        let former = self.isInDoubt(node) ? self.former(of: node) ?? present : present
        self.changes[node] = Change(program: program, former: former)
    }

    /// The node is gone: a later one of its name is another.
    public mutating func forget(_ node: String) { self.changes[node] = nil }

    /// These are all nodes, and the cluster is whole with what they run.
    public mutating func prove(_ nodes: [String]) {
        for node in nodes { self.changes[node]?.isProven = true }
        self.changes = self.changes.filter { nodes.contains($0.key) }
        guard let first = nodes.first.map(self.program),
            nodes.allSatisfy({ self.program(of: $0) == first })
        else { return }
        self.common = first
    }

    /// Deletes the copies that no node runs or could go back to, but for this one.
    public func tidy(keeping program: Program) {
        let programs = self.changes.values.flatMap { [$0.program, $0.former] }
        self.shelf.keep(Set((programs + [program, self.common, .own]).map(\.build)))
    }

    /// Who runs what: as nodes report it, and of those that do not, what they are started with.
    public func status(_ nodes: [(name: String, report: NodeAPI.Status?)]) -> [ProgramStatus] {
        var lines: [(program: Program, nodes: [String])] = [(.own, [])]
        for (name, report) in nodes {
            let chosen = self.program(of: name)
            let told = Program(of: report) ?? chosen
            // A node tells the format that it holds in place of the one that its binary writes.
            let program = told.build == chosen.build ? chosen : told
            if let place = lines.firstIndex(where: { $0.program.build == program.build }) {
                lines[place].nodes.append(name)
            } else {
                lines.append((program, [name]))
            }
        }
        return lines.map { program, nodes in
            ProgramStatus {
                ($0.build, $0.formats, $0.nodes) = (program.build, program.reportedFormats, nodes)
                $0.supervisor = program.build == Program.own.build
                $0.file = self.shelf.has(program.build) ? self.shelf.file(of: program.build) : nil
            }
        }
    }
}
