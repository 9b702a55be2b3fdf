import CommandKit
import UserText
import YAML

extension TemplateParameters {
    /// Returns the values, given or default, of the parameters that a template marks with `NoEcho`.
    ///
    /// A file that is no template has none; the reader of its tables or functions reports errors.
    public static func findNoEchoValues(inFileAt path: String, given: [String: String]) -> [String]
    {
        guard !Files.isDirectory(path),
            let file = try? TextFile(path, limit: TemplateDocument.limit),
            let root = try? TemplateDocument.parse(file)
        else { return [] }
        return (root["Parameters"]?.entries ?? []).flatMap { entry -> [String] in
            guard entry.value["NoEcho"]?.text?.lowercased() == "true" else { return [] }
            return [given[entry.key], entry.value["Default"]?.text].compactMap { $0 }
        }
    }
}
