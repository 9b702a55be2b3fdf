import JSON

/// The credentials and CA certificate that a program started by Atoll needs to access a cluster.
public struct ClusterClientCredentials {
    private let settings: SecuritySettings
    /// The cluster's directory.
    let directory: String
    /// The path of the CA certificate, if TLS is required.
    private var authority: String?
    private var keys = JSONValue.null

    /// The variable that names a key that was valid at the cluster's start.
    ///
    /// A program whose key is later revoked must not fall back to the root key.
    public static let keyAtStartVariable = "ATOLL_KEY_AT_START"

    /// `read` gives the bytes of a file in the cluster's `directory`.
    public init(_ settings: SecuritySettings, directory: String, read: (String) -> [UInt8]?) {
        (self.settings, self.directory) = (settings, directory)
        let authority = directory + "/tls/ca.pem"
        if settings.tls == .required, read(authority) != nil { self.authority = authority }
        guard settings.signatures == .checked, let bytes = read(directory + "/keys.json") else {
            return
        }
        self.keys = (try? JSONValue(parsing: bytes)) ?? .null
    }

    public func endpointURL(port: UInt16) -> String {
        "\(self.settings.tls == .required ? "https" : "http")://127.0.0.1:\(port)"
    }

    /// Whether the cluster requires a key and the environment has none of the cluster's keys.
    public func isKeyMissing(in environment: ClientEnvironment) -> Bool {
        self.settings.signatures == .checked && !self.hasClusterKey(in: environment)
    }

    /// Whether the cluster requires a key and the environment has one that is, or was, its own.
    func hasClusterKey(in environment: ClientEnvironment) -> Bool {
        let id = environment["AWS_ACCESS_KEY_ID"] ?? ""
        return self.settings.signatures == .checked
            && (environment[Self.keyAtStartVariable] == id || self.isClusterKey(id))
    }

    func isClusterKey(_ id: String) -> Bool {
        let users = (self.keys["users"]?.members ?? []).map(\.value)
        let holders = [self.keys["root"] ?? .null] + users + (self.keys["sessions"]?.array ?? [])
        return holders.contains { $0["key"]?.string == id }
    }

    /// The key of a user or a session of this cluster that an environment names.
    public func nonRootKey(in environment: ClientEnvironment) -> String? {
        let id = environment["AWS_ACCESS_KEY_ID"]
        return self.isKeyMissing(in: environment) || id == self.keys["root"]?["key"]?.string
            ? nil : id
    }

    /// Adds the CA certificate, and the root key unless the environment has another of the
    /// cluster's.
    public func addingCredentials(to environment: ClientEnvironment) -> ClientEnvironment {
        var result = environment
        if let file = self.authority {
            // The SDK for JavaScript knows only the second.
            result = result.settingVariables(["AWS_CA_BUNDLE": file, "NODE_EXTRA_CA_CERTS": file])
        }
        guard self.isKeyMissing(in: environment), let id = self.keys["root"]?["key"]?.string,
            let secret = self.keys["root"]?["secret"]?.string
        else { return result }
        // Some SDKs prefer a profile to a key.
        return result.removingVariable("AWS_PROFILE").removingVariable("AWS_SESSION_TOKEN")
            .removingVariable("AWS_SECURITY_TOKEN")
            .settingVariables(["AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": secret])
    }
}
