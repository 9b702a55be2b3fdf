import CommandKit
import ControlAPI
import ControlServer
import Dashboard
import EventLoop
import HTTP
import OperatingSystem
import Topology
import UserText

/// The address and token with which `--api-listen` opens the control API off loopback.
struct RemoteAPISettings: Sendable {
    let address: ListenAddress
    let access: RemoteAccessPolicy
    /// The environment variable or the file that holds the token.
    let tokenSource: String
    private let token: String
    /// The URL under which a browser reaches the control port, if the user has named one.
    private let publishedURL: String?

    private static let variable = "ATOLL_API_TOKEN"

    /// Reads the option and the token, creating its file if needed; nil if the API stays closed.
    init?(
        _ command: ParsedCommand,
        _ topology: Topology,
        in directory: ClusterDirectory
    ) throws(ClusterError) {
        let usual =
            topology.security.inside == .closed
            ? nil : ContainerEnvironment.defaultAPIAddress(for: command)
        guard let text = command.optionValue("--api-listen") ?? usual,
            text != ListenAddress.loopback.text
        else {
            return nil
        }
        guard let address = ListenAddress(text), !address.isLoopback else {
            throw ClusterError(
                "--api-listen \(text) is not an IPv4 address off loopback",
                hint: "Use an address of this machine, or 0.0.0.0 for all of them."
            )
        }
        guard topology.security.inside != .closed else {
            throw ClusterError(
                "--api-listen conflicts with \"inside: closed\", which admits only your user",
                hint: "Remove the option, or that setting from \(topology.path)."
            )
        }
        let given = getenv(Self.variable).map { String(cString: $0) } ?? ""
        let file = directory.path + "/api.token"
        let token = given.isEmpty ? try Self.loadOrCreateToken(at: file) : given
        let source = given.isEmpty ? file : Self.variable
        guard (16...512).contains(token.utf8.count),
            token.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        else {
            throw ClusterError(
                "the token in \(source) must be 16 to 512 ASCII characters without spaces",
                hint: "Generate one: openssl rand -hex 16"
            )
        }
        (self.address, self.tokenSource) = (address, source)
        (self.token, self.publishedURL) = (token, try Self.readPublishedURL())
        let paths = Set(DashboardAssets.paths + [SupervisorAPI.ready.path])
        self.access = RemoteAccessPolicy(address: address, token: token, publicPaths: paths)
    }

    /// Returns the link with the token, which no log may show; nil if loopback serves the user.
    func linkWithToken(port: UInt16) -> String? {
        guard ContainerEnvironment.isActive || self.publishedURL != nil else { return nil }
        return (self.publishedURL ?? "http://127.0.0.1:\(port)")
            + "/?token=\(PercentCoding.encoded(self.token))"
    }

    private static func readPublishedURL() throws(ClusterError) -> String? {
        let text = getenv("ATOLL_DASHBOARD_URL").map { String(cString: $0) } ?? ""
        guard !text.isEmpty else { return nil }
        let (url, scheme) = (text.hasSuffix("/") ? String(text.dropLast()) : text, "http://")
        guard url.hasPrefix(scheme), HTTPAuthority.isValid(Array(url.utf8).dropFirst(scheme.count))
        else {
            throw ClusterError(
                "ATOLL_DASHBOARD_URL=\(TextEscaper.escapeForTerminal(text)) is not "
                    + "http://HOST:PORT",
                hint: "Name the published port, such as http://localhost:18090"
            )
        }
        return url
    }

    /// The file outlives restarts, so that loading a snapshot does not lock callers out.
    private static func loadOrCreateToken(at path: String) throws(ClusterError) -> String {
        do throws(FileError) {
            let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
            guard file >= 0 else { throw FileError("write", path) }
            defer { close(file) }
            guard fchmod(file, 0o600) == 0,
                Files.size(path) > 0
                    || Files.write(Array("\(CrossOriginGuard().token)\n".utf8), to: file)
            else { throw FileError("write", path) }
        } catch {
            throw ClusterError(error)
        }
        let file = try TextFile.read(path, limit: FileSizeLimit("a token file", mebibytes: 1))
        return String(decoding: file.bytes.prefix { $0 != 0x0A }, as: UTF8.self)
    }
}
