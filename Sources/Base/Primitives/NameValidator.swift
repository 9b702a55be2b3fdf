/// Names of letters, digits, `-` and `_`, which mean the same in paths, addresses and texts.
public enum NameValidator {
    /// Whether a text contains only ASCII letters, digits and the given punctuation.
    public static func isAlphanumeric(_ text: String, allowing punctuation: String) -> Bool {
        text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || punctuation.contains($0)) }
    }

    /// Whether a text is such a name, of 1 to 64 characters.
    public static func isValid(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
                    true
                default: false
                }
            }
    }
}
