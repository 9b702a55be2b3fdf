import CommandKit
import HTTP

/// Keeps what users have defined in the cluster's directory, a JSON file for each name.
@FleetLoop final class ServiceShelf {
    private let folder: String
    /// False once the directory has been deleted or replaced.
    private let isOurs: () -> Bool
    private let warn: (String) -> Void
    private var hasFailed = false

    init(folder: String, isOurs: @escaping () -> Bool, warn: @escaping (String) -> Void) {
        self.folder = folder
        self.isOurs = isOurs
        self.warn = warn
    }

    private func path(_ name: String) -> String { "\(self.folder)/\(name).json" }

    /// Nil when nothing was kept; a file that is spoilt is moved aside, and that is told.
    func load(_ name: String) -> JSONValue? {
        let path = self.path(name)
        guard Files.exists(path) else { return nil }
        if let json = try? JSONValue(parsing: Files.read(path)) { return json }
        try? Files.move(path, to: path + ".spoilt")
        self.warn("\(path) cannot be read: create the resources that it defined again")
        return nil
    }

    /// A failure is told once, and not fatal: the cluster runs without the file.
    ///
    /// - Returns: whether it is saved.
    @discardableResult
    func save(_ value: JSONValue, as name: String) -> Bool {
        guard self.isOurs() else { return false }
        do throws(FileError) {
            try Files.createDirectory(self.folder)
            try Files.write(value.serialized(), to: self.path(name))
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
