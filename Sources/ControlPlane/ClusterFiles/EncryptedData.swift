import Ciphers
public import CommandKit
import UserText

/// Inspects the encryption headers of a cluster's files.
extension ClusterDirectory {
    /// Checks a node's file header, because a key file may remain from erased data.
    func isEncrypted(_ node: String) -> Bool {
        FileCipher.isHeader(FileCipher.readHeader(at: self.dataDirectory(node) + "/db/CURRENT"))
    }

    /// Rejects data that the target cluster's keys cannot decrypt.
    public func checkDecryptable(with target: ClusterDirectory) throws(ClusterError) {
        let entries = (try? SnapshotFileTree.listEntries(in: self.path)) ?? []
        let headers = entries.map { FileCipher.readHeader(at: self.path + "/" + $0.path) }
            .filter(FileCipher.isHeader)
        guard !headers.isEmpty else { return }
        do throws(KeyError) {
            let keys = try Keychain(path: target.storageKeys)
            for header in headers { _ = try FileCipher(header: header, keys) }
        } catch {
            throw ClusterError(
                "cannot decrypt the snapshot: \(error.message)",
                hint: "Add the keys of the cluster that saved it: "
                    + "(umask 077; cat ITS/storage.keys >> "
                    + "\(TextEscaper.quoteForShell(target.storageKeys))); "
                    + "then create a new key: atoll key rotate"
            )
        }
    }
}
