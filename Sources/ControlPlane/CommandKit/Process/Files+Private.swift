import OperatingSystem

extension Files {
    /// Creates one of Atoll's own folders, or takes an existing one, and closes it to other users.
    ///
    /// The folder's mode protects everything in it. If the folder is in `.atoll`, that is closed
    /// too. Any other parent, such as `$ATOLL_DIR`, is the user's own and keeps its mode.
    public static func createPrivateDirectory(_ path: String) throws(FileError) {
        try self.createDirectory(path)
        self.closeToOtherUsers(path)
        let parent = self.parentDirectory(of: self.absolutePath(path))
        if parent.hasSuffix("/.atoll") { self.closeToOtherUsers(parent) }
    }

    /// Leaves a link's target, a mounted volume and another user's folder as the user set them up.
    private static func closeToOtherUsers(_ path: String) {
        var (status, parent) = (stat(), stat())
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR,
            status.st_uid == geteuid(), status.st_mode & 0o077 != 0,
            stat(path + "/..", &parent) == 0, parent.st_dev == status.st_dev
        else { return }
        // The owner's call fails only on a file system that has no modes or is read-only.
        chmod(path, status.st_mode & 0o7700)
    }
}
