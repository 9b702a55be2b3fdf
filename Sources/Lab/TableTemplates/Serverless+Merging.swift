import YAML

/// Combines the parts of `resources` in `serverless.yml` into one template.
extension TableFileReader {
    /// Merges the parts in order, and then applies their `extensions`.
    mutating func mergeServerlessParts(_ resources: YAMLNode) -> YAMLNode {
        var template = resources.makeMapping(entries: [])
        do throws(TemplateEvaluator.EvaluationError) {
            for node in resources.elements.isEmpty ? [resources] : resources.elements {
                guard let part = self.expandDefinition(node, "a part of resources") else {
                    continue
                }
                guard part.elements.isEmpty, part.text?.isEmpty != false else {
                    self.reportUnreadable(
                        at: node,
                        "a part of resources",
                        reason: "it must be a mapping"
                    )
                    continue
                }
                let sections = part.entries.map { self.expandResources(in: $0) }
                template = try self.functions.merge(
                    part.makeMapping(entries: sections),
                    into: template
                )
            }
            let extensions = Dictionary(
                (template["extensions"]?.entries ?? []).map { ($0.key, $0.value) }
            ) { $1 }
            var sections = template.entries
            guard let index = sections.firstIndex(where: { $0.key == "Resources" }) else {
                return template
            }
            var entries = sections[index].value.entries
            for (offset, entry) in entries.enumerated() {
                guard let change = extensions[entry.key] else { continue }
                // An extension replaces each property as a whole.
                entries[offset].value = try self.functions.merge(
                    change,
                    into: entry.value,
                    levels: 2
                )
            }
            sections[index].value.content = .mapping(entries)
            template.content = .mapping(sections)
        } catch {
            self.reportError(at: error.position, error.message)
        }
        return template
    }

    /// Expands a section of resources and each resource in it; other sections are unchanged.
    private mutating func expandResources(in section: YAMLEntry) -> YAMLEntry {
        guard ["Resources", "extensions"].contains(section.key) else { return section }
        var (section, entries) = (section, [YAMLEntry]())
        let expanded = self.expandDefinition(section.value, section.key)
        if expanded?.elements.isEmpty == false || expanded?.text?.isEmpty == false {
            self.reportUnreadable(at: section.value, section.key, reason: "it must be a mapping")
        }
        for var entry in expanded?.entries ?? [] {
            guard let value = self.expandDefinition(entry.value, entry.key) else { continue }
            entry.value = value
            entries.append(entry)
        }
        section.value = section.value.makeMapping(entries: entries)
        return section
    }

    /// Expands a variable that may define tables or items, and reports one without a value.
    mutating func expandDefinition(_ node: YAMLNode?, _ name: String) -> YAMLNode? {
        guard let node, node.text != nil else { return node }
        do { return try self.functions.evaluateNode(node) } catch {
            self.reportUnreadable(at: node, name, reason: error.message)
            return nil
        }
    }
}

extension TemplateEvaluator {
    /// Merges mappings by key and lists by position; below `levels`, the later value wins.
    ///
    /// A variable without a value is kept, so that it is an error only if a table needs it.
    fileprivate mutating func merge(_ later: YAMLNode, into earlier: YAMLNode, levels: Int = 32)
        throws(EvaluationError) -> YAMLNode
    {
        guard levels > 0, !earlier.isNull,
            let new = later.text == nil ? later : try? self.evaluateNode(later), new.text == nil
        else { return later }
        guard let old = earlier.text == nil ? earlier : try? self.evaluateNode(earlier) else {
            return earlier
        }
        for node in [old, new] {
            try self.consumeExpansionBudget(8 + node.entries.count + node.elements.count, at: later)
        }
        switch (old.content, new.content) {
        case (.mapping(var entries), .mapping(let added)):
            let indexes = Dictionary(zip(entries.map(\.key), entries.indices)) { $1 }
            for entry in added {
                guard let index = indexes[entry.key] else {
                    entries.append(entry)
                    continue
                }
                let value = entries[index].value
                entries[index].value = try self.merge(entry.value, into: value, levels: levels - 1)
            }
            return old.makeMapping(entries: entries)
        case (.sequence(var elements), .sequence(let added)):
            for (index, element) in zip(elements.indices, added) {
                elements[index] = try self.merge(element, into: elements[index], levels: levels - 1)
            }
            return old.makeSequence(elements + added.dropFirst(elements.count))
        default: return new
        }
    }
}
