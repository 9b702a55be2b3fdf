public import JSON

/// Makes access keys, as `keys.json` has them.
public enum NewKey {
    /// `AKIA…` for a user, `ASIA…` for a session, and a secret.
    public static func json(_ prefix: String) -> JSONValue {
        [
            "key": .string(prefix + self.random(16, of: "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")),
            "secret": .string(self.random(40)),
        ]
    }

    /// From the system's generator, which is made for secrets.
    public static func random(
        _ count: Int,
        of letters: String = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
    ) -> String {
        String((0..<count).compactMap { _ in letters.randomElement() })
    }
}
