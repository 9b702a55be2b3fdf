/// The fraction of DynamoDB's capacity limits at which a cluster throttles.
///
/// At one hundredth, each request counts as a hundred against both DynamoDB's limits and
/// provisioned capacity.
public struct CapacityScaleFactor: Hashable, Sendable {
    public let millionths: UInt32
    /// Whether the requests are a sample of a larger traffic, which has more keys too.
    ///
    /// Only a key that recurs in the sample is then as hot as the factor says.
    public private(set) var isSample = false

    private static let samplePrefix = "sample:"

    public static let real = CapacityScaleFactor(unchecked: 1_000_000)
    public static let millionthsRange: ClosedRange<UInt32> = 100...1_000_000

    private init(unchecked millionths: UInt32) { self.millionths = millionths }

    public init?(millionths: UInt32) {
        guard Self.millionthsRange.contains(millionths) else { return nil }
        self.millionths = millionths
    }

    /// Creates the factor for a sample in which each request stands for `weight` of them.
    public init?(sampling weight: Double) {
        guard weight >= 1 else { return nil }
        self.init(millionths: UInt32((1e6 / weight).rounded()))
        self.isSample = self != .real
    }

    /// Reads `real`, `×0.01`, `x0.01`, `0.01` or `sample:0.01`.
    public init?(_ text: String) {
        let prefix = ["×", "x", Self.samplePrefix].first(where: text.hasPrefix) ?? ""
        let number = text == "real" ? "1" : text.dropFirst(prefix.count)
        let parts = number.split(separator: ".", omittingEmptySubsequences: false)
        let fraction = parts.count == 2 ? String(parts[1]) : ""
        guard parts.count <= 2, fraction.count <= 6, parts.allSatisfy({ !$0.isEmpty }),
            parts.joined().allSatisfy(\.isNumber),
            let millionths = UInt32(
                String(parts[0]) + fraction + String(repeating: "0", count: 6 - fraction.count)
            )
        else { return nil }
        self.init(millionths: millionths)
        self.isSample = prefix == Self.samplePrefix && self != .real
    }

    /// `real`, `×0.01` or `sample:0.01`.
    public var text: String {
        guard self != .real else { return "real" }
        var digits = String(self.millionths + 1_000_000).dropFirst()
        while digits.last == "0" { digits.removeLast() }
        return (self.isSample ? Self.samplePrefix : "×") + "0." + digits
    }

    /// The scaled cost of half a capacity unit, in microunits.
    public var microunitsPerHalfUnit: Int64 { 500_000_000_000 / Int64(self.millionths) }
}
