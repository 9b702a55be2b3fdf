public import CommandKit
public import DemoScripts
import Experiments
public import JSON
import Primitives

/// Played demos, or all orders of them, as one page that works offline.
public struct Handout: Sendable {
    /// The dashboard's drawing of the ring, with all that it imports.
    private static let ringFiles: [String] = [
        "ring-figure.css", "ring-figure.js", "ring-change.js", "ring-drawing.js", "ring-model.js",
        "ring-zoom.js", "widgets.js", "elements.js", "film.js",
    ]

    private var demos: [JSONValue] = []

    public init() {}

    /// Adds a demo, and returns it as `--json` prints it.
    @discardableResult
    public mutating func add(_ script: DemoScript, slides: [Slide], orders: JSONValue) -> JSONValue
    {
        self.demos.append([
            "title": .string(script.title), "regions": .array(script.regions.map(JSONValue.string)),
            "slides": .array(slides.map(\.json)), "orders": orders,
        ])
        return self.demos[self.demos.count - 1]
    }

    public func write(to path: String) throws(ClusterError) {
        let page = ReportFiles.renderPage(
            in: "handout/",
            styleSheet: "handout.css",
            dashboardFiles: Self.ringFiles,
            data: .array(self.demos)
        )
        do throws(FileError) { try Files.write(page, to: path) } catch { throw ClusterError(error) }
    }
}
