import CDeflate

/// CRC-32 as zlib computes it (polynomial 0xEDB88320).
///
/// Every DynamoDB response carries it in `x-amz-crc32`, and so does the file that says whose data a
/// directory holds.
public enum CRC32 {
    public static func checksum(_ bytes: [UInt8]) -> UInt32 {
        bytes.withUnsafeBytes { self.checksum($0) }
    }

    public static func checksum(_ bytes: UnsafeRawBufferPointer) -> UInt32 {
        // For a null pointer libdeflate returns the initial value, which is the checksum of no
        // bytes.
        libdeflate_crc32(0, bytes.baseAddress, bytes.count)
    }
}
