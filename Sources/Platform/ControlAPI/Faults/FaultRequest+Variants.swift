import JSON

extension FaultRequest {
    public static let variants = FaultSpec.Kind.allCases.map { kind in
        var selector = JSONShape(of: Selector.self).members[0]
        selector.shape = .choice([kind.rawValue])
        let options = Options.$kind.withValue(kind) { JSONShape(of: Options.self) }
        return MessageVariant(
            kind: kind.rawValue,
            members: [selector] + options.members + JSONShape(of: Timing.self).members
        )
    }

    private struct Selector: Decodable { var kind: String }

    /// Reads what ``FaultSpec`` reads for one kind, so that no second list of kinds exists.
    private struct Options: Decodable {
        @TaskLocal static var kind = FaultSpec.Kind.kill

        init(from decoder: any Decoder) throws { _ = try FaultSpec(Self.kind, from: decoder) }
    }
}
