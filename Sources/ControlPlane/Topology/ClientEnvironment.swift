import OperatingSystem

/// The variables that a client's process is started with.
public struct ClientEnvironment: Sendable {
    private var values: [(name: String, value: String)]

    /// This process's environment.
    public static var current: ClientEnvironment {
        var values: [(String, String)] = []
        var next = environ
        while let line = next.pointee {
            let text = String(cString: line)
            if let sign = text.firstIndex(of: "=") {
                values.append((String(text[..<sign]), String(text[text.index(after: sign)...])))
            }
            next += 1
        }
        return ClientEnvironment(values: values)
    }

    public subscript(name: String) -> String? { self.values.last { $0.name == name }?.value }

    public func settingVariables(_ others: KeyValuePairs<String, String>) -> ClientEnvironment {
        var copy = self
        for (name, value) in others {
            copy.values.removeAll { $0.name == name }
            copy.values.append((name, value))
        }
        return copy
    }

    public func removingVariable(_ name: String) -> ClientEnvironment {
        ClientEnvironment(values: self.values.filter { $0.name != name })
    }

    /// `NAME=value`.
    public var lines: [String] { self.values.map { "\($0.name)=\($0.value)" } }

    /// Points any AWS SDK at a cluster, only for the services that the cluster provides.
    ///
    /// Existing credentials and region are kept. KMS is not redirected, because the cluster's KMS
    /// encrypts nothing.
    public func settingEndpoint(_ address: String, region: String) -> ClientEnvironment {
        var result = self.settingVariables([
            "AWS_ENDPOINT_URL_DYNAMODB": address, "AWS_ENDPOINT_URL_DYNAMODB_STREAMS": address,
            "AWS_ENDPOINT_URL_LAMBDA": address, "AWS_ENDPOINT_URL_CLOUDWATCH": address,
            "AWS_ENDPOINT_URL_APPLICATION_AUTO_SCALING": address, "AWS_ENDPOINT_URL_FIS": address,
            "AWS_ENDPOINT_URL_DAX": address,
        ])
        if self["AWS_ACCESS_KEY_ID"] == nil, self["AWS_PROFILE"] == nil {
            result = result.settingVariables([
                "AWS_ACCESS_KEY_ID": "local", "AWS_SECRET_ACCESS_KEY": "local",
            ])
        }
        // SDKs differ in which of these two variables they read.
        let region = self["AWS_REGION"] ?? self["AWS_DEFAULT_REGION"] ?? region
        return result.settingVariables([
            "AWS_REGION": region, "AWS_DEFAULT_REGION": self["AWS_DEFAULT_REGION"] ?? region,
        ])
    }
}
