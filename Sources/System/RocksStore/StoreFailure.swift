import CRocksDB
import OperatingSystem
import PartitionStore

/// Runs a RocksDB call that reports through an error pointer, and throws what it reported.
func callRocksDB<Value>(
    _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> Value
) throws(StoreError) -> Value {
    var message: UnsafeMutablePointer<CChar>?
    let value = body(&message)
    guard let message else { return value }
    let text = String(cString: message)
    rocksdb_free(message)
    throw StoreError(rocksText: text)
}

extension StoreError {
    /// Classifies RocksDB's status text, the only form in which its C API reports a cause.
    init(rocksText text: String) {
        // Disk full, quota used up, file size limit: space that an operator can give back.
        let spaceTexts = ["No space left on device", "Disk quota exceeded", "File too large"]
        if spaceTexts.contains(where: { text.contains($0) }) {
            self = .noSpace(text)
        } else if text.hasPrefix("Corruption") {
            self = .corrupt(text)
        } else {
            self = .io(text)
        }
    }

    /// Classifies a failed system call's `errno`; `action` names the operation and file.
    init(errno code: Int32, _ action: String) {
        let text = "\(action): \(errorText(code))"
        switch code {
        case ENOSPC, EDQUOT, EFBIG: self = .noSpace(text)
        // No file of a store ever becomes a directory by itself.
        case EISDIR: self = .corrupt(text)
        default: self = .io(text)
        }
    }
}
