import CTLS
import Glibc

/// A folder with a server's certificate and key, and the authority that clients are to trust.
public struct Certificates: Sendable {
    private let folder: String

    var chain: String { self.folder + "/cert.pem" }
    var key: String { self.folder + "/key.pem" }
    private var authority: String { self.folder + "/ca.pem" }
    /// For whom they were made; without it they are the user's own.
    private var note: String { self.folder + "/names" }

    /// Clients of Apple take none that lasts longer than 825.
    private static let days = 800
    /// One that ends sooner is made anew at a start.
    private static let daysLeftMin = 30

    /// Takes what the folder has, or makes it for these names: `DNS:localhost`, `IP:127.0.0.1`.
    ///
    /// The authority's key signs once and is never written down: to trust it is to trust this one
    /// certificate.
    public init(in folder: String, for names: [String]) throws(TLSError) {
        self.folder = folder
        let wanted = names.joined(separator: ",")
        let noted = Self.read(self.note) { file -> String in
            var bytes = [UInt8](repeating: 0, count: 4_096)
            let count = BIO_read(file, &bytes, Int32(bytes.count))
            return String(decoding: bytes.prefix(Int(max(0, count))), as: UTF8.self)
        }
        let has = { (path: String) in access(path, F_OK) == 0 }
        if noted == nil, has(self.chain) || has(self.key) { return }
        if noted == wanted, has(self.key), has(self.authority), self.lasts { return }
        mkdir(folder, 0o755)
        // Whoever is killed in between leaves a note that fits no names.
        try Self.write(self.note, mode: 0o644) { _ in 1 }
        try self.make(for: wanted)
        try Self.write(self.note, mode: 0o644) { BIO_puts($0, wanted) }
    }

    private var lasts: Bool {
        guard let certificate = Self.read(self.chain, { PEM_read_bio_X509($0, nil, nil, nil) })
        else { return false }
        defer { X509_free(certificate) }
        var soon = time(nil) + Self.daysLeftMin * 86_400
        return X509_cmp_time(X509_get0_notAfter(certificate), &soon) > 0
    }

    private func make(for names: String) throws(TLSError) {
        let (signer, key) = (atoll_new_key(), atoll_new_key())
        let (authority, server) = (X509_new(), X509_new())
        defer {
            for key in [signer, key] { EVP_PKEY_free(key) }
            for certificate in [authority, server] { X509_free(certificate) }
        }
        // Of several clusters' authorities in one bundle a client finds each by its name.
        let name = "Atoll cluster " + String(UInt32.random(in: 0 ... .max), radix: 16)
        let ofAuthority =
            ["basicConstraints": "critical,CA:TRUE,pathlen:0", "keyUsage": "critical,keyCertSign"]
            as KeyValuePairs
        let ofServer =
            [
                "basicConstraints": "critical,CA:FALSE", "keyUsage": "critical,digitalSignature",
                "extendedKeyUsage": "serverAuth", "subjectAltName": names,
                "authorityKeyIdentifier": "keyid",
            ] as KeyValuePairs
        guard signer != nil, key != nil, authority != nil, server != nil,
            Self.fill(authority, named: name, key: signer, by: authority, ofAuthority),
            X509_sign(authority, signer, EVP_sha256()) > 0,
            Self.fill(server, named: "Atoll gateway", key: key, by: authority, ofServer),
            X509_sign(server, signer, EVP_sha256()) > 0
        else { throw TLSError("create a certificate for \(names)") }
        try Self.write(self.key, mode: 0o600) {
            PEM_write_bio_PrivateKey($0, key, nil, nil, 0, nil, nil)
        }
        try Self.write(self.chain, mode: 0o644) { PEM_write_bio_X509($0, server) }
        try Self.write(self.authority, mode: 0o644) { PEM_write_bio_X509($0, authority) }
    }

    /// All of a certificate but its signature.
    private static func fill(
        _ certificate: OpaquePointer?,
        named name: String,
        key: OpaquePointer?,
        by issuer: OpaquePointer?,
        _ extensions: KeyValuePairs<String, String>
    ) -> Bool {
        X509_set_version(certificate, 2)
        ASN1_INTEGER_set(X509_get_serialNumber(certificate), Int.random(in: 1 ... .max))
        // From yesterday on, for clients whose clocks are late.
        X509_gmtime_adj(X509_getm_notBefore(certificate), -86_400)
        X509_gmtime_adj(X509_getm_notAfter(certificate), self.days * 86_400)
        let subject = X509_get_subject_name(certificate)
        guard X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, name, -1, -1, 0) == 1,
            X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1,
            X509_set_pubkey(certificate, key) == 1
        else { return false }
        var context = X509V3_CTX()
        X509V3_set_ctx(&context, issuer, certificate, nil, nil, 0)
        return ([("subjectKeyIdentifier", "hash")] + extensions.map { ($0.key, $0.value) })
            .allSatisfy {
                guard let made = X509V3_EXT_nconf(nil, &context, $0.0, $0.1) else { return false }
                defer { X509_EXTENSION_free(made) }
                return X509_add_ext(certificate, made, -1) == 1
            }
    }

    // MARK: Files

    private static func read<Value>(_ path: String, _ take: (OpaquePointer) -> Value?) -> Value? {
        defer { ERR_clear_error() }
        guard let file = BIO_new_file(path, "r") else { return nil }
        defer { BIO_free(file) }
        return take(file)
    }

    /// In one step, and with its mode from the first moment; `fill` returns above zero when it has.
    private static func write(_ path: String, mode: mode_t, _ fill: (OpaquePointer?) -> Int32)
        throws(TLSError)
    {
        let temporary = path + ".new"
        unlink(temporary)
        let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        let file = descriptor >= 0 ? BIO_new_fd(descriptor, BIO_CLOSE) : nil
        defer { BIO_free(file) }
        guard file != nil, fill(file) > 0, rename(temporary, path) == 0 else {
            throw TLSError("write \(path): \(String(cString: strerror(errno)))")
        }
    }
}
