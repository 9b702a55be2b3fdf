import Dashboard
import Foundation
import Testing

@Suite("The page's files") struct PageFilesTests {
    private static let folder = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().appendingPathComponent("Sources/ControlPlane/Dashboard/Page")

    @Test("every file of the folder is served, and every import leads to one")
    func complete() throws {
        let files = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path)
        #expect(Set(DashboardAssets.names + ["index.html"]) == Set(files))
        for name in DashboardAssets.names {
            let file = try #require(DashboardAssets.file(at: "/page/" + name))
            let text = String(decoding: file.bytes, as: UTF8.self)
            for part in text.components(separatedBy: "from \"atoll/").dropFirst() {
                let module = String(part.prefix { $0 != "\"" })
                #expect(DashboardAssets.names.contains(module), "\(name) imports \(module)")
            }
        }
        #expect(DashboardAssets.file(at: "/page/../Film.swift") == nil)
    }

    @Test("dashboard files contain no link to an external host")
    func local() throws {
        for name in DashboardAssets.names + ["index.html"] {
            let text = try String(
                contentsOf: Self.folder.appendingPathComponent(name),
                encoding: .utf8
            )
            for part in text.components(separatedBy: "://").dropFirst() {
                let isName = part.hasPrefix("www.w3.org/") || part.hasPrefix("127.0.0.1")
                #expect(isName, "\(name): ://\(part.prefix(40))")
            }
        }
    }

    @Test("timeline data cannot close its HTML script element")
    func saved() {
        let page = String(
            decoding: DashboardAssets.makeStandalonePage(Array(#"{"title":"</script><b>"}"#.utf8)),
            as: UTF8.self
        )
        #expect(page.contains(#"{"title":"\u003c/script>\u003cb>"}"#))
        #expect(!page.contains("ATOLL_HEAD"))
        // A mark that joins what follows it: together they are one Character.
        let hidden = DashboardAssets.makeStandalonePage(Array("\"\u{600}</script>\"".utf8))
        #expect(Data(hidden).range(of: Data("\u{600}</script>".utf8)) == nil)
    }
}
