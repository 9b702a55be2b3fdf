/// Byte-wise UTF-8 comparison, because `==` treats composed and decomposed characters as equal.
extension String {
    func withBytes<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
        var text = self
        return text.withUTF8(body)
    }

    func equalsBytes(of other: String) -> Bool {
        self.utf8.count == other.utf8.count
            && self.withBytes { own in other.withBytes { own.elementsEqual($0) } }
    }

    func equalsIgnoringCase(_ other: String) -> Bool {
        self.equalsBytes(of: other) || self.lowercased().equalsBytes(of: other.lowercased())
    }
}

extension UInt8 {
    var isDigit: Bool { self &- UInt8(ascii: "0") < 10 }
    var isAlphanumeric: Bool { self.isDigit || self.lowercased &- UInt8(ascii: "a") < 26 }
    var lowercased: UInt8 { self &- UInt8(ascii: "A") < 26 ? self | 0x20 : self }
}
