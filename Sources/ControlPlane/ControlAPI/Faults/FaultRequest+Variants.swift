import JSON

extension FaultRequest {
    public static let variants = FaultSpec.Kind.allCases.map { kind in
        var selector = JSONTypeSchema(of: KindDiscriminator.self).members[0]
        selector.shape = .choice([kind.rawValue])
        let options = FaultKindOptionsDecoder.$kind.withValue(kind) {
            JSONTypeSchema(of: FaultKindOptionsDecoder.self)
        }
        return TaggedUnionVariant(
            kind: kind.rawValue,
            members: [selector] + options.members + JSONTypeSchema(of: Timing.self).members
        )
    }

    private struct KindDiscriminator: Decodable { var kind: String }

    /// Reads what ``FaultSpec`` reads for one kind, so that no second list of kinds exists.
    private struct FaultKindOptionsDecoder: Decodable {
        @TaskLocal static var kind = FaultSpec.Kind.kill

        init(from decoder: any Decoder) throws { _ = try FaultSpec(Self.kind, from: decoder) }
    }
}
