import ClusterFiles
import CommandKit
import ControlAPI

/// Renders which processes run which binary.
struct BinaryVersionView {
    private let programs: [BinaryVersionStatus]

    init(_ programs: [BinaryVersionStatus]) { self.programs = programs }

    /// A line for each binary.
    var text: String {
        let all = self.programs.flatMap(\.nodes)
        return self.programs.map { program in
            var users = program.nodes.count == all.count ? ["all nodes"] : program.nodes
            if program.supervisor { users += ["gateway", "supervisor"] }
            let name = AtollBinary(build: program.build, program.formats)?.text ?? "?"
            return "\(name): \(users.joined(separator: ", "))\n"
        }.joined()
    }

    /// The newest format of the first release that has stream policies.
    private static let streamPolicyFormat: UInt16 = 17

    /// Returns a warning if nodes accept stream policies that the gateway ignores, or nothing.
    func renderGatewayWarning(_ style: TextStyle) -> String {
        let format = Self.streamPolicyFormat
        guard self.programs.contains(where: { $0.supervisor && $0.formats.newest < format }),
            self.programs.contains(where: { !$0.nodes.isEmpty && $0.formats.newest >= format })
        else { return "" }
        return style.yellow("warning: ")
            + "the gateway's build ignores stream policies; to enforce them, restart the cluster "
            + "with the new binary\n"
    }

    /// Returns the lines for `atoll status`; empty while all processes run the same binary.
    func renderMixedVersionNotice(_ style: TextStyle) -> String {
        guard self.programs.count > 1 else { return "" }
        let isMixed = self.programs.count { !$0.nodes.isEmpty } > 1
        return (isMixed ? style.yellow("the nodes run different binaries:") + "\n" : "") + self.text
            + self.renderGatewayWarning(style)
    }
}
