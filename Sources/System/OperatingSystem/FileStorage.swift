import CUV

/// Makes a file's data survive a power failure; returns 0, or -1 with `errno`.
public func syncFileData(_ descriptor: Int32) -> Int32 {
    var request = uv_fs_t()
    // Without a callback, libuv makes the call on this thread and needs no loop.
    let status = uv_fs_fdatasync(nil, &request, descriptor, nil)
    uv_fs_req_cleanup(&request)
    guard status < 0 else { return 0 }
    errno = -status
    return -1
}

/// Reserves disk space for the start of a file, and extends it; returns 0 or an error number.
public func allocateFileSpace(_ descriptor: Int32, bytes: Int) -> Int32 {
    posix_fallocate(descriptor, 0, bytes)
}

/// The `fcntl` commands for byte-range locks that belong to an open file instead of a process.
public enum LockCommand {
    /// `F_OFD_GETLK`, which Swift does not import.
    public static let get: Int32 = 36
    /// `F_OFD_SETLK`.
    public static let set: Int32 = 37
}
