import YAML

/// Finds the attributes and the resources that have no translation.
extension TerraformStack {
    /// Returns the attributes of a resource that no translation has read, under their own names.
    ///
    /// They become properties that no reader knows, and so are judged like any other such property.
    func findUntranslatedAttributes(of resource: Resource) -> [YAMLEntry] {
        let translated = self.resolver.translatedAttributes[resource.id] ?? []
        func removingTranslated(_ entries: [YAMLEntry], below prefix: String) -> [YAMLEntry] {
            entries.filter(\.value.isSet).compactMap { entry in
                let path = prefix + entry.key
                guard !translated.contains(path) else { return nil }
                guard let first = entry.value.elements.first, !first.entries.isEmpty else {
                    // An unknown block has no members to tell apart.
                    return translated.contains { $0.hasPrefix(path + ".") } ? nil : entry
                }
                var block = entry
                block.value = first.makeSequence(
                    entry.value.elements.map {
                        $0.makeMapping(entries: removingTranslated($0.entries, below: path + "."))
                    }
                )
                return block
            }
        }
        return removingTranslated(self.resolver.file.findSettings(of: resource), below: "")
    }

    /// Returns whether a resource without a translation may act on one that runs.
    func mayActOnRunningResource(_ resource: Resource) -> Bool {
        func isRunning(_ type: String) -> Bool {
            Self.translations[type] != nil && !type.hasPrefix("aws_iam_") && type != "aws_s3_bucket"
        }
        let (type, values) = (resource.type, resource.values)
        guard type.hasPrefix("aws"), !HarmlessSettings.containsResource(ofType: type) else {
            return false
        }
        // These name their table, role or bucket with a text that is known before apply.
        let families = ["aws_dynamodb_", "aws_iam_role_", "aws_s3_bucket_"]
        let scalesTable = values["service_namespace"]?.text == "dynamodb"
        if scalesTable || families.contains(where: type.hasPrefix) { return true }
        let block = self.resolver.file.blocks[TerraformFile.Address(resource.id).names]
        for argument in block?["expressions"]?.entries ?? [] {
            let roots = argument.value.scalars.map { String($0.prefix { $0 != "." }) }
            let isIndirect = roots.contains(where: ["module", "var", "local"].contains)
            if roots.contains(where: isRunning) || isIndirect && values[argument.key] == nil {
                return true
            }
        }
        // A state has the ARNs themselves, also inside documents.
        let words = values.scalars.flatMap { $0.split { "\" ,".contains($0) } }
        return words.flatMap { self.resolver.identifiers[String($0)] ?? [] }
            .contains { isRunning($0.resource.type) }
    }
}

extension TerraformFile {
    /// Returns the attributes that have a value, including those that are unknown until apply.
    func findSettings(of resource: Resource) -> [YAMLEntry] {
        let values = resource.values
        let written = self.blocks[Address(resource.id).names]?["expressions"]?.entries ?? []
        let unknown = written.filter { values[$0.key] == nil }.map {
            YAMLEntry(key: $0.key, line: values.line, value: values.makeScalar("unknown"))
        }
        return values.entries.filter(\.value.isSet) + unknown
    }
}

extension YAMLNode {
    /// Whether an attribute differs from the null, empty, false or zero of one that is not set.
    var isSet: Bool {
        guard let text = self.text else {
            return (self.elements + self.entries.map(\.value)).contains(where: \.isSet)
        }
        return !self.isNull && !["", "false", "0"].contains(text)
    }
}
