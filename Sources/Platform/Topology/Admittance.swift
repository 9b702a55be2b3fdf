import JSON

/// What a program that Atoll starts needs to pass a cluster's door.
public struct Admittance {
    private let settings: SecuritySettings
    /// The file of who has signed the certificate, where there is no way round TLS.
    private var authority: String?
    private var keys = JSONValue.null

    /// Names a key that was the cluster's at its start: who loses it must not get the root's.
    public static let formerKey = "ATOLL_KEY_AT_START"

    /// `read` gives the bytes of a file in the cluster's `directory`.
    public init(_ settings: SecuritySettings, directory: String, read: (String) -> [UInt8]?) {
        self.settings = settings
        let authority = directory + "/tls/ca.pem"
        if settings.tls == .required, read(authority) != nil { self.authority = authority }
        guard settings.signatures == .checked, let bytes = read(directory + "/keys.json") else {
            return
        }
        self.keys = (try? JSONValue(parsing: bytes)) ?? .null
    }

    public func address(_ port: UInt16) -> String {
        "\(self.settings.tls == .required ? "https" : "http")://127.0.0.1:\(port)"
    }

    /// Whether the cluster asks for a key, and an environment names none of its own.
    public func isKeyLacking(in environment: ClientEnvironment) -> Bool {
        let users = (self.keys["users"]?.members ?? []).map(\.value)
        let holders = [self.keys["root"] ?? .null] + users + (self.keys["sessions"]?.array ?? [])
        let id = environment["AWS_ACCESS_KEY_ID"] ?? ""
        return self.settings.signatures == .checked && environment[Self.formerKey] != id
            && !holders.contains { $0["key"]?.string == id }
    }

    /// The key of a user or a session of this cluster that an environment names.
    public func limitedKey(in environment: ClientEnvironment) -> String? {
        let id = environment["AWS_ACCESS_KEY_ID"]
        return self.isKeyLacking(in: environment) || id == self.keys["root"]?["key"]?.string
            ? nil : id
    }

    /// With the authority, and with the root's key unless it has another of this cluster.
    public func granted(to environment: ClientEnvironment) -> ClientEnvironment {
        var result = environment
        if let file = self.authority {
            // The SDK for JavaScript knows only the second.
            result = result.setting(["AWS_CA_BUNDLE": file, "NODE_EXTRA_CA_CERTS": file])
        }
        guard self.isKeyLacking(in: environment), let id = self.keys["root"]?["key"]?.string,
            let secret = self.keys["root"]?["secret"]?.string
        else { return result }
        // Some SDKs put a profile before a key.
        return result.without("AWS_PROFILE").without("AWS_SESSION_TOKEN")
            .without("AWS_SECURITY_TOKEN")
            .setting(["AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": secret])
    }
}
