import CommandKit

extension ClusterError {
    init(file error: FileError) { self.init(error.description, hint: "") }

    static func foreign(_ name: String) -> ClusterError {
        ClusterError(
            "\(name) is no snapshot of Atoll, or its beginning is damaged",
            hint: "Snapshots are made by: atoll snapshot save FILE"
        )
    }

    static func damaged(_ name: String, _ reason: String) -> ClusterError {
        ClusterError("\(name) is damaged: \(reason)", hint: "Nothing was loaded; get it anew.")
    }
}

/// Does work on files, and tells its failure as commands do.
func attempt<Value>(_ work: () throws -> Value) throws(ClusterError) -> Value {
    do {
        return try work()
    } catch let error as ClusterError {
        throw error
    } catch {
        throw ClusterError("\(error)", hint: "")
    }
}
