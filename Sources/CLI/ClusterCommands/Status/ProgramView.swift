import ClusterFiles
import CommandKit
import JSON

/// Which processes run which binary, for people.
struct ProgramView {
    private let programs: [JSONValue]

    init(_ programs: [JSONValue]) { self.programs = programs }

    /// A line for each binary.
    var text: String {
        let all = self.programs.flatMap { $0.texts("nodes") }
        return self.programs.map { json in
            let nodes = json.texts("nodes")
            var users = nodes.count == all.count ? ["all nodes"] : nodes
            if json["supervisor"]?.bool == true { users += ["gateway", "supervisor"] }
            return "\(Program(json)?.text ?? "?"): \(users.joined(separator: ", "))\n"
        }.joined()
    }

    /// For `atoll status`: nothing while all run the same.
    func notice(_ style: TextStyle) -> String {
        guard self.programs.count > 1 else { return "" }
        let isMixed = self.programs.count { !$0.list("nodes").isEmpty } > 1
        return (isMixed ? style.yellow("the nodes run different binaries:") + "\n" : "") + self.text
    }
}
