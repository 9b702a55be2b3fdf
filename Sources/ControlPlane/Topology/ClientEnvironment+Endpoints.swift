/// The variables that tell AWS SDKs where to send their requests.
extension ClientEnvironment {
    /// The endpoint of every service that has no variable of its own, and those variables' prefix.
    static let fallbackVariable = "AWS_ENDPOINT_URL"
    /// Tells Python's hooks that the command must not reach AWS.
    public static let confinedVariable = "ATOLL_CONFINED"
    /// Set by `atoll up --keep-credentials` for its nodes, which start the commands of triggers.
    public static let triggersKeepCredentialsVariable = "ATOLL_TRIGGERS_KEEP_CREDENTIALS"

    /// The domains that resolve to this machine, or to the host of its containers.
    private static let localDomains = [
        "localhost", "localhost.localstack.cloud", "docker.internal",
    ]

    /// Moves DynamoDB to another address, with the fallback if that led to the same place.
    ///
    /// Many programs pass `AWS_ENDPOINT_URL` to their DynamoDB client themselves.
    public func movingDynamoDB(to address: String) -> ClientEnvironment {
        let moved = self.settingVariables(["AWS_ENDPOINT_URL_DYNAMODB": address])
        let isShared = self[Self.fallbackVariable] == self["AWS_ENDPOINT_URL_DYNAMODB"]
        return isShared ? moved.settingVariables([Self.fallbackVariable: address]) : moved
    }

    /// Points any AWS SDK at a cluster for the services that it provides, and keeps a set region.
    ///
    /// KMS is not among them, because the cluster's encrypts nothing and the user may have another.
    func settingEndpoint(_ address: String, region: String) -> ClientEnvironment {
        // SDKs differ in which of these two variables they read.
        let region = self["AWS_REGION"] ?? self["AWS_DEFAULT_REGION"] ?? region
        return self.settingVariables([
            "AWS_ENDPOINT_URL_DYNAMODB": address, "AWS_ENDPOINT_URL_DYNAMODB_STREAMS": address,
            "AWS_ENDPOINT_URL_LAMBDA": address, "AWS_ENDPOINT_URL_CLOUDWATCH": address,
            "AWS_ENDPOINT_URL_APPLICATION_AUTO_SCALING": address, "AWS_ENDPOINT_URL_FIS": address,
            "AWS_ENDPOINT_URL_DAX": address, "AWS_REGION": region,
            "AWS_DEFAULT_REGION": self["AWS_DEFAULT_REGION"] ?? region,
        ])
    }

    /// Sends every service to `fallback`, unless the user has a local emulator for it.
    ///
    /// As in the SDKs, the endpoints of the `profile` rank below all variables.
    func keepingLocalEndpoints(adding profile: [String: String], fallback: String)
        -> ClientEnvironment
    {
        // After `atoll env`, the fallback is another cluster rather than the user's emulator.
        let isOfCluster =
            self[Self.confinedVariable] != nil
            && self[Self.fallbackVariable] == self["AWS_ENDPOINT_URL_DYNAMODB"]
        let inherited = isOfCluster ? self.removingVariable(Self.fallbackVariable) : self
        let local = inherited.removingVariable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")
            .removingVariables { $0.hasPrefix(Self.fallbackVariable) && !Self.isLocal(url: $1) }
        guard local[Self.fallbackVariable] == nil else { return local }
        var result = local.settingVariables([Self.fallbackVariable: fallback])
        for (name, url) in profile where local[name] == nil && Self.isLocal(url: url) {
            result = result.settingVariables([name: url])
        }
        return result
    }

    /// Whether the host is this machine, has a private IPv4 address, or is a container's bare name.
    private static func isLocal(url: String) -> Bool {
        let parts = url.lowercased().split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count > 2, parts[0] == "http:" || parts[0] == "https:", parts[1].isEmpty,
            !parts[2].contains("@")
        else { return false }
        if parts[2].hasPrefix("[") { return parts[2].hasPrefix("[::1]") }
        let host = parts[2].prefix { $0 != ":" }
        let labels = host.split(separator: ".")
        let bytes = labels.compactMap { UInt8($0) }
        guard labels.count == 4, bytes.count == 4 else {
            let isBareName = labels.count == 1 && host.first?.isLetter == true
            return isBareName || self.localDomains.contains { ".\(host)".hasSuffix("." + $0) }
        }
        switch (bytes[0], bytes[1]) {
        case (0, 0), (127, _), (10, _), (172, 16...31), (192, 168): return true
        default: return false
        }
    }
}
