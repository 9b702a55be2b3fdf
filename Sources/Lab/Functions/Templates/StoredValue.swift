import Primitives

/// A secret of Secrets Manager or a parameter of Systems Manager that a template defines.
struct StoredValue: Sendable {
    enum Store: String { case secretsmanager, ssm }

    var store: Store
    var name: String
    /// Nil for a secret that has no value yet.
    var value: String?
    var isList = false
    /// The other regions that have the same secret.
    var replicaRegions: [String] = []

    /// The dynamic reference to the whole value.
    var reference: String { "{{resolve:\(self.store.rawValue):\(self.name)}}" }
}

/// The rules of a secret's `GenerateSecretString`.
struct PasswordRules {
    /// The kinds of character, by the properties that exclude them.
    static let kinds = [
        ("ExcludeLowercase", "abcdefghijklmnopqrstuvwxyz"),
        ("ExcludeUppercase", "ABCDEFGHIJKLMNOPQRSTUVWXYZ"), ("ExcludeNumbers", "0123456789"),
        ("ExcludePunctuation", ##"!"#$%&'()*+,-./:;<=>?@[\]^_`{|}~"##),
    ]

    var length: Int
    /// The allowed characters of each kind; no list is empty.
    var alphabets: [[Character]]

    /// Returns a password with each kind of character; equal seeds give equal passwords.
    func generate(seed: UInt64) -> String {
        var random = SplitMix64(seed: seed)
        let all = Array(self.alphabets.joined())
        let characters = (0..<self.length).compactMap { index in
            (index < self.alphabets.count ? self.alphabets[index] : all)
                .randomElement(using: &random)
        }
        assert(characters.count == self.length, "an alphabet is empty")
        return String(characters.shuffled(using: &random))
    }
}
