import CommandKit
import YAML

/// What a first experiment needs to know about a `serverless.yml`.
public struct ServerlessOutline {
    /// A guess for each option and parameter that the file needs, but gives no default.
    public private(set) var parameters: [String: String] = [:]
    /// The resolved paths of the files that its variables include.
    public private(set) var includedFiles: Set<String> = []

    /// Returns nil for any other kind of file.
    public init?(at path: String, region: String) {
        guard let root = try? StackTemplate.parseDocument(at: path),
            TableFileReader.isServerless(root)
        else { return nil }
        // A value can reveal further names, such as those in a file that it selects.
        for _ in 0..<4 {
            var settings = TableDefinitionFile.Settings(regions: [region])
            settings.parameters = self.parameters
            var reader = TableFileReader(path: path, settings: settings)
            _ = reader.translateServerless(root, in: region)
            guard let service = reader.functions.service else { return nil }
            self.includedFiles.formUnion(service.files.keys.map(Files.resolvingSymlinks))
            guard !service.missingParameters.isEmpty else { break }
            for name in service.missingParameters { self.parameters[name] = "dev" }
        }
    }
}
