public import JSON

/// One built-in demo; the README of the Demos module describes its members.
public struct Demo: Sendable {
    public static let all = DemoFiles.catalog.arrayMember("demos").map(Demo.init)

    public let file: JSONValue

    public var name: String { self.textField(named: "name") }

    /// Commands to try afterwards, without the leading `atoll`.
    public var next: [(command: String, purpose: String)] {
        (self.file["next"]?.members ?? []).map { ($0.name, $0.value.displayText) }
    }

    public func textField(named member: String) -> String { self.file[member]?.displayText ?? "" }

    public var regionCount: Int { Int(self.file.uint64Member("regions")) }

    /// The demo's own actions and the shared ones, by name.
    var actions: JSONValue {
        (self.file["actions"] ?? [:]).addingMembers(DemoFiles.catalog["actions"] ?? [:])
    }
}
