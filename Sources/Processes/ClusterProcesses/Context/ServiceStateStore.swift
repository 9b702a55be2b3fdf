public import CommandKit
public import JSON

/// Stores user-defined AWS resources in the cluster's directory, one JSON file per name.
@MainLoop public final class ServiceStateStore {
    private let folder: String
    /// False once the directory has been deleted or replaced.
    private let ownsDirectory: () -> Bool
    private let warn: (String) -> Void
    private var hasFailed = false

    init(
        folder: String,
        ownsDirectory: @escaping () -> Bool,
        warn: @escaping (String) -> Void
    ) {
        self.folder = folder
        self.ownsDirectory = ownsDirectory
        self.warn = warn
    }

    private func filePath(for name: String) -> String { "\(self.folder)/\(name).json" }

    /// Returns a saved file, or nil if there is none.
    ///
    /// An unreadable file is moved to an unused name, and the warning ends with `advice`.
    public func load(
        _ name: String,
        advice: String = "create the resources that it defined again"
    ) -> JSONValue? {
        let path = self.filePath(for: name)
        guard Files.exists(path) else { return nil }
        if let json = try? JSONValue(parsing: Files.read(path)) { return json }
        var number = 1
        while Files.exists("\(path).corrupt-\(number)") { number += 1 }
        let aside = "\(path).corrupt-\(number)"
        let isMoved = (try? Files.move(path, to: aside)) != nil
        self.warn("\(path) cannot be read\(isMoved ? " and was moved to " + aside : ""): \(advice)")
        return nil
    }

    /// Saves a file; a failure is logged once, and the cluster runs without the file.
    ///
    /// - Returns: whether the file was saved.
    @discardableResult
    public func save(_ value: JSONValue, as name: String) -> Bool {
        guard self.ownsDirectory() else { return false }
        do throws(FileError) {
            try Files.createDirectory(self.folder)
            try Files.writeIfChanged(value.serialized(), to: self.filePath(for: name))
            self.hasFailed = false
        } catch {
            if !self.hasFailed {
                self.warn("\(error): the change will be lost when the cluster stops")
            }
            self.hasFailed = true
        }
        return !self.hasFailed
    }
}
