public import JSON

/// Generates access keys in the format of `keys.json`.
public enum AccessKeyGenerator {
    /// Returns a new key and secret; the prefix is `AKIA` for a user and `ASIA` for a session.
    public static func makeCredentials(prefix: String) -> JSONValue {
        [
            "key": .string(
                prefix + self.randomString(length: 16, alphabet: "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")
            ),
            "secret": .string(self.randomString(length: 40)),
        ]
    }

    /// Returns a string from the system's cryptographically secure generator.
    public static func randomString(
        length count: Int,
        alphabet letters: String = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
    ) -> String {
        String((0..<count).compactMap { _ in letters.randomElement() })
    }
}
