public import HTTP
import JSON
import Primitives

/// The dashboard's files, served individually or bundled into one HTML file.
public enum DashboardAssets {
    private static let modules = Self.embeddedFiles(withSuffix: ".js")
    private static let styles = Self.embeddedFiles(withSuffix: ".css")
    private static let folder = "/page/"

    private static func embeddedFiles(withSuffix: String) -> [(name: String, bytes: [UInt8])] {
        EmbeddedFiles.names.filter { $0.hasPrefix("page/") && $0.hasSuffix(withSuffix) }.map {
            (String($0.dropFirst("page/".count)), EmbeddedFiles.bytes(of: $0))
        }
    }

    /// Every file but the page itself; a test compares them with the folder.
    public static var names: [String] { (self.modules + self.styles).map(\.name) }

    /// The paths under which those files are served.
    public static var paths: [String] { self.names.map { self.folder + $0 } }

    public static func file(at path: String) -> (bytes: [UInt8], type: ContentType)? {
        guard path.hasPrefix(self.folder) else { return nil }
        let name = path.dropFirst(self.folder.count)
        if let module = self.modules.first(where: { $0.name == name }) {
            return (module.bytes, .javaScript)
        }
        return self.styles.first { $0.name == name }.map { ($0.bytes, .css) }
    }

    // MARK: Served

    /// Returns the dashboard of a running cluster; `token` authorizes changes.
    public static func makeLivePage(token: String) -> (html: [UInt8], headerLines: String) {
        self.makeServedPage(
            extraHead: "<meta name=\"atoll-token\" content=\"\(token)\">\n",
            nonce: token
        )
    }

    /// Returns a dashboard that replays the timeline at `/v1/film`.
    public static func makeReplayPage(nonce: String) -> (html: [UInt8], headerLines: String) {
        self.makeServedPage(
            extraHead: "<meta name=\"atoll-film\" content=\"/v1/film\">\n",
            nonce: nonce
        )
    }

    private static func makeServedPage(
        extraHead more: String,
        nonce: String
    ) -> (html: [UInt8], headerLines: String) {
        let styles = self.styles.map {
            "<link rel=\"stylesheet\" href=\"\(self.folder)\($0.name)\">\n"
        }.joined()
        let head =
            more + styles + self.renderImportMap("{\"atoll/\": \"\(self.folder)\"}", nonce: nonce)
        return (self.renderTemplate(head: Array(head.utf8)), self.makeHeaderLines(nonce: nonce))
    }

    /// Returns the headers of a served page, whose policy allows only its own files and requests.
    public static func makeHeaderLines(nonce: String) -> String {
        let policy =
            "default-src 'none'; script-src 'self' 'nonce-\(nonce)'; style-src 'self'; "
            + "img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
            + "frame-ancestors 'none'"
        return "\r\nContent-Security-Policy: \(policy)\r\nCache-Control: no-store"
            + "\r\nReferrer-Policy: no-referrer\r\nX-Content-Type-Options: nosniff"
    }

    private static func renderImportMap(_ imports: String, nonce: String) -> String {
        """
        <script type="importmap" nonce="\(nonce)">{"imports": \(imports)}</script>
        <script type="module" nonce="\(nonce)">import "atoll/main.js";</script>

        """
    }

    // MARK: Saved

    /// Returns a self-contained HTML file that replays a timeline.
    public static func makeStandalonePage(_ timeline: [UInt8]) -> [UInt8] {
        let imports = self.modules.map { module in
            "\"atoll/\(module.name)\": \"data:text/javascript;base64,"
                + String(decoding: Base64.encoded(module.bytes), as: UTF8.self) + "\""
        }.joined(separator: ",\n")
        let styles = self.styles.map { String(decoding: $0.bytes, as: UTF8.self) }.joined()
        // The file must work offline, so the policy forbids all network access.
        let policy =
            "default-src 'none'; script-src 'unsafe-inline' data:; style-src 'unsafe-inline'; "
            + "img-src data:"
        var head = "<meta http-equiv=\"Content-Security-Policy\" content=\"\(policy)\">\n"
        head += "<style>\n\(styles)</style>\n"
        head += "<script type=\"application/json\" id=\"film\">"
        let rest = "</script>\n" + self.renderImportMap("{\(imports)}", nonce: "saved")
        return self.renderTemplate(
            head: Array(head.utf8) + self.escapeForScriptTag(timeline) + Array(rest.utf8)
        )
    }

    /// Escapes `<` so that the data cannot close its script element.
    ///
    /// It works on bytes, because a combining mark can hide a `<` within a `Character`.
    public static func escapeForScriptTag(_ json: [UInt8]) -> [UInt8] {
        var out: [UInt8] = []
        out.reserveCapacity(json.count + json.count / 64)
        for byte in json {
            if byte == UInt8(ascii: "<") { out += "\\u003c".utf8 } else { out.append(byte) }
        }
        return out
    }

    private static let template = String(
        decoding: EmbeddedFiles.bytes(of: "page/index.html"),
        as: UTF8.self
    )

    private static func renderTemplate(head: [UInt8]) -> [UInt8] {
        let parts = self.template.split(separator: "ATOLL_HEAD\n", maxSplits: 1)
        guard parts.count == 2 else { preconditionFailure("the template has a place for its head") }
        return Array(parts[0].utf8) + head + Array(parts[1].utf8)
    }
}
