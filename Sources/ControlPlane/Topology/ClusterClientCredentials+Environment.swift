import OperatingSystem
import Primitives

/// Builds the environment of every command that Atoll starts for the user.
///
/// Unless the user keeps them, no credentials for AWS remain in it, and no endpoint leads there.
extension ClusterClientCredentials {
    /// The sources of credentials that the SDKs read besides the access key and the shared files.
    ///
    /// They are profiles, web identities, container and instance metadata, Bedrock's API keys, and
    /// the names that older SDKs use.
    private static let providerPrefixes = [
        "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_",
        "AWS_CONTAINER_", "AWS_EC2_METADATA_", "AWS_BEARER_TOKEN_", "AWS_CREDENTIAL_",
    ]
    private static let legacyKeyVariables = [
        "AWS_ACCESS_KEY", "AWS_SECRET_KEY", "AWS_SECURITY_TOKEN", "AMAZON_ACCESS_KEY_ID",
        "AMAZON_SECRET_ACCESS_KEY", "AMAZON_SESSION_TOKEN",
    ]
    /// The settings of a key in a profile; in upper case they are its variables.
    private static let keySettings = [
        "aws_access_key_id", "aws_secret_access_key", "aws_session_token",
    ]
    /// The other settings that a profile keeps; none of them supplies credentials or an endpoint.
    private static let harmlessSettings = ["region", "output", "retry_mode", "max_attempts"]

    /// Returns the environment in which AWS SDKs use the cluster at `address`.
    ///
    /// `region` applies unless `inherited` names one.
    public func makeEnvironment(
        from inherited: ClientEnvironment,
        address: String,
        region: String,
        keepsCredentials: Bool
    ) -> ClientEnvironment {
        guard !keepsCredentials else {
            return self.addingCredentials(to: inherited).settingEndpoint(address, region: region)
                .removingVariable(ClientEnvironment.confinedVariable)
        }
        let profiles = AWSProfiles(of: inherited)
        return self.replacingProfiles(profiles, in: self.replacingKey(in: inherited))
            .keepingLocalEndpoints(adding: profiles.endpointVariables, fallback: address)
            .settingEndpoint(address, region: region)
            .settingVariables([ClientEnvironment.confinedVariable: "1"])
    }

    /// Leaves one source of credentials: a key of this cluster, or else one that AWS rejects.
    private func replacingKey(in inherited: ClientEnvironment) -> ClientEnvironment {
        var result = inherited.removingVariables { name, _ in
            Self.legacyKeyVariables.contains(name)
                || Self.providerPrefixes.contains { name.hasPrefix($0) }
        }
        if !self.hasClusterKey(in: inherited) {
            result = result.removingVariable("AWS_SESSION_TOKEN")
                .settingVariables(["AWS_ACCESS_KEY_ID": "local", "AWS_SECRET_ACCESS_KEY": "local"])
        }
        return self.addingCredentials(to: result)
            .settingVariables(["AWS_EC2_METADATA_DISABLED": "true", "BOTO_CONFIG": "/dev/null"])
    }

    /// Replaces the shared files, which also hold SSO sessions, roles and credential processes.
    ///
    /// Each profile keeps its name and gets the environment's key, so code that names one runs.
    private func replacingProfiles(_ user: AWSProfiles, in environment: ClientEnvironment)
        -> ClientEnvironment
    {
        func format(_ names: [String], _ value: (String) -> String?) -> String {
            names.compactMap { name in value(name).map { "\(name) = \($0)\n" } }.joined()
        }
        let commonKey = format(Self.keySettings) { environment[$0.uppercased()] }
        var (config, credentials) = ("", "")
        for (name, settings) in user.profiles.sorted(by: { $0.key < $1.key }) {
            let quoted = name.contains(" ") ? "\"\(name)\"" : name
            config += name == "default" ? "[default]\n" : "[profile \(quoted)]\n"
            config += format(Self.harmlessSettings) { settings[$0] }
            let isOfCluster = self.isClusterKey(settings["aws_access_key_id"] ?? "")
            credentials += "[\(name)]\n"
            credentials += isOfCluster ? format(Self.keySettings) { settings[$0] } : commonKey
        }
        let credentialsFile = self.store(credentials)
        return environment.settingVariables([
            "AWS_CONFIG_FILE": self.store(config), "AWS_SHARED_CREDENTIALS_FILE": credentialsFile,
            "AWS_CREDENTIAL_PROFILES_FILE": credentialsFile,
        ])
    }

    /// Returns a private file with this text in the cluster's directory, or else an empty one.
    ///
    /// The name follows from the text, so runs and nodes that share the directory do not conflict.
    private func store(_ text: String) -> String {
        let bytes = Array(text.utf8)
        let folder = self.directory + "/profiles"
        let path = folder + "/" + String(XXHash64.hash(bytes), radix: 16)
        guard readFileBytes(path) != bytes else { return path }
        mkdir(folder, 0o700)
        let draft = "\(path).\(getpid())"
        let file = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { return "/dev/null" }
        defer { close(file) }
        guard write(file, bytes, bytes.count) == bytes.count, rename(draft, path) == 0 else {
            unlink(draft)
            return "/dev/null"
        }
        return path
    }
}
