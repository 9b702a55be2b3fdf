import CEmbedded

/// The text files that are part of the binary; `CEmbedded/embedded.c` lists them.
public enum EmbeddedFiles {
    public static let names: [String] = {
        var names: [String] = []
        while let name = atoll_embedded_name(Int32(names.count)) {
            names.append(String(cString: name))
        }
        return names
    }()

    public static func bytes(of name: String) -> [UInt8] {
        guard let index = self.names.firstIndex(of: name),
            let text = atoll_embedded_text(Int32(index))
        else { preconditionFailure("\(name) is listed in embedded.c") }
        return Array(String(cString: text).utf8)
    }
}
