public import CommandKit
public import DemoScripts
import Experiments
public import JSON
import Primitives

/// A played demo, or all orders of one, as a page that works offline.
public struct Handout: Sendable {
    /// The dashboard's drawing of the ring, with all that it imports.
    private static let ringFiles = [
        "ring-figure.css", "ring-figure.js", "ring-change.js", "ring-drawing.js", "ring-model.js",
        "ring-zoom.js", "widgets.js", "elements.js", "film.js",
    ]

    public let json: JSONValue

    public init(title: String, regions: [String], slides: [Slide], orders: JSONValue = .null) {
        self.json = [
            "title": .string(title), "regions": .array(regions.map(JSONValue.string)),
            "slides": .array(slides.map(\.json)), "orders": orders,
        ]
    }

    public func write(to path: String) throws(ClusterError) {
        let page = ReportFiles.renderPage(
            in: "handout/",
            styleSheet: "handout.css",
            dashboardFiles: Self.ringFiles,
            data: self.json
        )
        do throws(FileError) { try Files.write(page, to: path) } catch { throw ClusterError(error) }
    }
}

/// The built-in demo files, which users can play, search and copy.
public enum ExampleDemos {
    private static let folder = "demo-files/"

    public static let names = EmbeddedFiles.names.filter { $0.hasPrefix(folder) }.map {
        String($0.dropFirst(folder.count).prefix { $0 != "." })
    }

    public static func text(of name: String) -> [UInt8]? {
        self.names.contains(name) ? EmbeddedFiles.bytes(of: "\(self.folder)\(name).yaml") : nil
    }
}
