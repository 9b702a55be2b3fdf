/// Distinguishes the names of AWS regions from the placeholders that local tools sign with.
enum RegionName {
    private static let areas: Set<Substring> = [
        "af", "ap", "ca", "cn", "eu", "eusc", "il", "me", "mx", "sa", "us",
    ]
    private static let directions: Set<Substring> = [
        "central", "north", "northeast", "east", "southeast", "south", "southwest", "west",
        "northwest",
    ]

    /// Whether the name has the form of `eu-west-1` or `us-gov-east-1`.
    ///
    /// Matching the form instead of a list also covers regions that AWS opens later.
    static func isAWSRegion(_ name: String) -> Bool {
        let parts = name.split(separator: "-")
        return (3...4).contains(parts.count) && self.areas.contains(parts[0])
            && self.directions.contains(parts[parts.count - 2])
            && UInt8(parts[parts.count - 1]) != nil
    }
}
