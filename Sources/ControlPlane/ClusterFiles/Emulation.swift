public import CommandKit
import ControlAPI
public import Emulators
import JSON
public import Topology
import UserText

extension ParsedCommand {
    /// The value of `--like`.
    public func parseEmulator() throws(UsageError) -> ThirdPartyEmulator? {
        guard let name = self.optionValue("--like") else { return nil }
        guard let emulator = ThirdPartyEmulator(rawValue: name) else {
            throw UsageError(
                "--like \(TextEscaper.escapeForTerminal(name)) is not a known emulator",
                hint:
                    "Use \(ThirdPartyEmulator.allCases.map(\.rawValue).joined(separator: " or "))."
            )
        }
        return emulator
    }

    /// The value of an option that names a port.
    public func parsePort(_ option: String) throws(UsageError) -> UInt16? {
        guard let text = self.optionValue(option) else { return nil }
        guard let port = UInt16(text), TopologyLimits.ports.contains(Int(port)) else {
            throw UsageError(
                "\(option) \(TextEscaper.escapeForTerminal(text)) is invalid",
                hint: "Use a port from 1024 to 65535."
            )
        }
        return port
    }
}

extension Topology {
    /// Rejects a topology with access control, since `--like` rewrites signed requests.
    public func checkAllowsEmulation() throws(ClusterError) {
        guard !self.security.isOff else { return }
        throw ClusterError(
            "--like cannot be combined with the security settings of \(self.path)",
            hint: "Remove 'security' from the topology, or omit --like."
        )
    }
}

extension ClusterDirectory {
    private static let reasonsShownMax = 20

    /// The file in which a stopping gateway leaves its `ToleratedInvalidRequests`.
    public var toleratedFile: String { self.path + "/tolerated.json" }

    /// Lists the requests of a stopped cluster that AWS would have rejected; empty if none.
    public var toleratedSummary: String {
        let json = try? JSONValue(parsing: Files.read(self.toleratedFile))
        guard let list: ToleratedInvalidRequests = try? json?.decoded() else { return "" }
        let groups = Dictionary(grouping: list.requests) { "\($0.operation) \($0.reason)" }
            .sorted { $0.key < $1.key }.map(\.value)
        var text = "atoll: --like accepted these requests, which AWS would have rejected:\n"
        for group in groups.prefix(Self.reasonsShownMax) {
            let others =
                group.count > 1
                ? " and \(DisplayFormat.pluralize(group.count - 1, "more table"))" : ""
            let count = DisplayFormat.pluralize(group.map(\.count).reduce(0, +), "request")
            text +=
                "  \(group[0].operation) \(TextEscaper.escapeForTerminal(group[0].table))"
                + "\(others) (\(count))"
            text += "\n    \(TextEscaper.escapeForTerminal(group[0].reason, max: 300))\n"
        }
        let rest = groups.dropFirst(Self.reasonsShownMax).joined().map(\.count)
            .reduce(list.omitted, +)
        return rest == 0 ? text : text + "  and \(DisplayFormat.pluralize(rest, "more request"))\n"
    }
}
