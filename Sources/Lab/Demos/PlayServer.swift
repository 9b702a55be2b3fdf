public import CommandKit
import ControlAPI
import ControlServer
import Dashboard
public import DemoScripts
public import EventLoop
import HTTP
import JSON
import Primitives

/// Serves the page of `atoll play` on loopback, and the routes with which it drives a playground.
@MainLoop public final class PlayServer {
    private var server: HTTPServer?

    public var port: UInt16 { self.server?.port ?? 0 }

    public init(_ playground: Playground, port: UInt16, on loop: EventLoop) throws(LoopError) {
        let router = Self.makeRouter(for: playground)
        self.server = try HTTPServer(loop, port: port) { [unowned self] request in
            guard !request.path.hasPrefix("/v1/") else { return await router.respond(to: request) }
            return self.serveFile(at: request.path)
        }
    }

    public func close() { self.server?.close() }

    private func serveFile(at path: String) -> ServerResponse {
        if path == "/" {
            let token = self.server?.crossOriginGuard.token ?? ""
            let parts = String(decoding: EmbeddedFiles.bytes(of: "play/index.html"), as: UTF8.self)
                .split(separator: "ATOLL_TOKEN")
            let html = Array(parts.joined(separator: token).utf8)
            return .file(html, .html, fields: DashboardAssets.makeHeaderLines(nonce: token))
        }
        let name = String(path.dropFirst())
        if name.hasPrefix("play/"), !name.hasSuffix(".html"), EmbeddedFiles.names.contains(name) {
            return .file(EmbeddedFiles.bytes(of: name), name.hasSuffix(".css") ? .css : .javaScript)
        }
        guard let file = DashboardAssets.file(at: path) else {
            return .control(.error(404, "there is no \(path)"))
        }
        return .file(file.bytes, file.type)
    }

    private static func makeRouter(for playground: Playground) -> Router {
        var router = Router()
        func add<Request: ControlAPIMessage, Response: Codable & Sendable>(
            _ name: String,
            _ handle: @escaping @MainLoop (Request) async throws(ClusterError) -> Response
        ) {
            router.add(Route<Request, Response>(.post, "/v1/play/\(name)", "")) {
                (request, _) async throws(APIError) in
                do throws(ClusterError) { return try await handle(request) } catch {
                    throw APIError(400, error.message, hint: error.hint.isEmpty ? nil : error.hint)
                }
            }
        }
        add("frame", playground.makeFrame)
        add("act") { (request: Action) throws(ClusterError) in
            try await playground.act(request.step, at: request.position)
        }
        add("compare") { (pair: BranchPair) throws(ClusterError) in
            try await playground.compare([pair.left, pair.right])
        }
        add("save") { (id: BranchID) throws(ClusterError) in
            ["text": try playground.save(branch: id.branch)]
        }
        add("delete") { (id: BranchID) throws(ClusterError) in
            try playground.deleteBranch(id.branch)
            return Acknowledgment()
        }
        return router
    }
}

private struct Action: ControlAPIMessage {
    var position: Playground.Position = Playground.Position()
    /// A step of a demo file.
    var step: JSONValue = .null
}

private struct BranchPair: ControlAPIMessage { var left: Int = 0, right: Int = 0 }
private struct BranchID: ControlAPIMessage { var branch: Int = 0 }
