import AWSProtocols
import JSON
import Primitives

/// Alias operations; a table keeps its key even if the alias is later retargeted.
extension RegionKeys {
    static func aliasName(_ input: KMSInput) throws(ServiceFailure) -> String {
        let name = try input.required("AliasName", 1...256)
        let isPlain = PlainName.isPlain(name, punctuation: "/_-")
        guard isPlain, name.hasPrefix("alias/"), name != "alias/" else {
            throw .constraint(
                name,
                "AliasName",
                "satisfy regular expression pattern: ^alias/[a-zA-Z0-9/_-]+$"
            )
        }
        guard !name.hasPrefix("alias/aws/") else {
            throw ServiceFailure("NotAuthorizedException", "Aliases in alias/aws/ are AWS's own.")
        }
        return name
    }

    func aliasIndex(_ name: String) throws(ServiceFailure) -> Int {
        guard let index = self.aliases.firstIndex(where: { $0.name == name }) else {
            throw ServiceFailure(.missing(self.arn(name)))
        }
        return index
    }

    mutating func setAlias(_ operation: String, _ input: KMSInput, at now: WallTime)
        throws(ServiceFailure)
    {
        let name = try Self.aliasName(input)
        let key = self.keys[try self.keyIndex(of: try input.required("TargetKeyId"))].id
        if operation == "UpdateAlias" {
            let index = try self.aliasIndex(name)
            self.aliases[index].key = key
            self.aliases[index].updatedAt = now
        } else if self.aliases.contains(where: { $0.name == name }) {
            let text = "An alias with the name \(self.arn(name)) already exists"
            throw ServiceFailure("AlreadyExistsException", text)
        } else {
            self.aliases.append(AliasRecord(name: name, key: key, createdAt: now, updatedAt: now))
        }
        guard self.aliases.count <= KMSQuotas.aliases else {
            throw .limitExceeded(KMSQuotas.aliases, "aliases in a region")
        }
        guard self.aliases.count(where: { $0.key == key }) <= KMSQuotas.aliasesPerKey else {
            throw .limitExceeded(KMSQuotas.aliasesPerKey, "aliases of a key")
        }
    }

    func listAliases(_ input: KMSInput) throws(ServiceFailure) -> JSONValue {
        var aliases = (self.aliases + [self.managedAlias]).sorted { $0.name < $1.name }
        if let name = try input.text("KeyId", 1...2_048) {
            let key = try self.key(name)
            aliases.removeAll { $0.key != key.id }
        }
        let entries = aliases.map { alias -> JSONValue in
            [
                "AliasName": .string(alias.name), "AliasArn": .string(self.arn(alias.name)),
                "TargetKeyId": .string(alias.key), "CreationDate": .seconds(alias.createdAt),
                "LastUpdatedDate": .seconds(alias.updatedAt),
            ]
        }
        return try input.page("Aliases", entries, by: "AliasName")
    }
}
