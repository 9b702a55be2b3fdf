import CommandKit
import ControlServer
import Dashboard
import EventLoop
import HTTP
import SimCommands

/// Shows one film on its page, until somebody ends it.
enum ReplayServer {
    static func serve(_ film: [UInt8], _ console: Console) throws(ClusterError) {
        let stop = StopSignals()
        defer { stop.release() }
        try MainLoop.run { loop throws(ClusterError) in
            do throws(LoopError) {
                let nonce = PageGuard().token
                let server = try HTTPServer(loop, port: 0) { self.answer($0, film, nonce: nonce) }
                console.print("dashboard  http://127.0.0.1:\(server.port)\n")
                while !stop.haveCome { await loop.sleep(milliseconds: 100) }
                server.close()
            } catch {
                throw ClusterError(error.description, hint: "See ulimit -n.")
            }
        }
    }

    private static func answer(
        _ request: ControlRequest,
        _ film: [UInt8],
        nonce: String
    ) -> ServerAnswer {
        switch request.path {
        case "/":
            let page = PageFiles.replay(nonce: nonce)
            return .file(page.html, .html, fields: page.headerLines)
        case "/v1/film": return .file(film, .json)
        default:
            if let file = PageFiles.file(at: request.path) { return .file(file.bytes, file.type) }
            return .control(.error(404, "there is no \(request.path)"))
        }
    }
}
