import CRocksCipher
import Ciphers
import PartitionStore

/// Makes RocksDB encrypt all its files, including item keys.
final class DatabaseCipher {
    private final class OpenFile {
        let cipher: FileCipher
        init(_ cipher: FileCipher) { self.cipher = cipher }
    }

    private let keys: Keychain
    private let environment: UnsafeMutableRawPointer?

    /// Installs the cipher, which must outlive the options and every database opened with them.
    init(_ keys: Keychain, for options: OpaquePointer) {
        var calls = atoll_cipher()
        calls.keys = Unmanaged.passUnretained(keys).toOpaque()
        calls.header_bytes = FileCipher.headerBytes
        calls.make_header = { keys, header in
            let keys = Unmanaged<Keychain>.fromOpaque(keys!).takeUnretainedValue()
            keys.reloadKeys()
            UnsafeMutableRawBufferPointer(start: header, count: FileCipher.headerBytes)
                .copyBytes(from: FileCipher(keys).header)
        }
        calls.open = { keys, header in
            let keys = Unmanaged<Keychain>.fromOpaque(keys!).takeUnretainedValue()
            let header = Array(UnsafeRawBufferPointer(start: header, count: FileCipher.headerBytes))
            guard let cipher = try? FileCipher(header: header, keys) else { return nil }
            return Unmanaged.passRetained(OpenFile(cipher)).toOpaque()
        }
        calls.apply = { file, offset, bytes, count in
            let bytes = UnsafeMutableRawBufferPointer(start: bytes, count: count)
            Unmanaged<OpenFile>.fromOpaque(file!).takeUnretainedValue().cipher
                .applyKeystream(to: bytes, at: Int(offset))
        }
        calls.close = { Unmanaged<OpenFile>.fromOpaque($0!).release() }
        self.keys = keys
        self.environment = atoll_encrypt_files(UnsafeMutableRawPointer(options), calls)
    }

    deinit { atoll_end_encryption(self.environment) }

    /// Rejects a database whose encryption does not match `keys`.
    ///
    /// RocksDB would report it as corrupt, and the user would wrongly be advised to wipe it.
    static func checkEncryptionMatches(_ directory: String, keys: Keychain?) throws(StoreError) {
        let current = FileCipher.readHeader(at: directory + "/CURRENT")
        guard let keys else {
            guard FileCipher.isHeader(current) else { return }
            throw .io("\(directory) is encrypted; its topology needs at-rest: encrypted")
        }
        guard !current.starts(with: "MANIFEST-".utf8) else {
            throw .io(
                "\(directory) is not encrypted; remove at-rest from the topology"
            )
        }
        for name in try DataDirectory.listEntries(directory) where !name.hasPrefix("LO") {
            let header = FileCipher.readHeader(at: "\(directory)/\(name)")
            // RocksDB would fail an assertion on a truncated header.
            guard header.isEmpty || header.count == FileCipher.headerBytes else {
                throw .corrupt("\(directory)/\(name) is truncated")
            }
            do throws(KeyError) {
                _ = try FileCipher(header: header, keys)
            } catch {
                throw .io("\(directory) is \(error.message)")
            }
        }
    }
}
