extension stat {
    /// The time of the last write.
    public var modificationTime: (seconds: Int, nanoseconds: Int) {
        (self.st_mtim.tv_sec, self.st_mtim.tv_nsec)
    }

    /// The time of the last change to the contents or the metadata.
    public var changeTime: (seconds: Int, nanoseconds: Int) {
        (self.st_ctim.tv_sec, self.st_ctim.tv_nsec)
    }
}
