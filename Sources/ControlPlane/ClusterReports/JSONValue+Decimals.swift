public import JSON

extension JSONValue {
    public static func capacityUnits(halfUnits: UInt64) -> JSONValue {
        .decimal(halfUnits &* 5, places: 1)
    }

    /// Scales an integer without trailing zeros: 12,500 with three places is `12.5`.
    public static func decimal(_ value: UInt64, places: Int) -> JSONValue {
        let digits = String(repeating: "0", count: places) + String(value)
        let whole = digits.dropLast(places).drop { $0 == "0" }
        var fraction = digits.suffix(places)
        while fraction.last == "0" { fraction.removeLast() }
        return .number(
            (whole.isEmpty ? "0" : String(whole)) + (fraction.isEmpty ? "" : ".\(fraction)")
        )
    }
}
