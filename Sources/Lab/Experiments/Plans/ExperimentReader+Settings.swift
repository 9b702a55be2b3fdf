import YAML

/// The names for which `--set` changes a key of the file, unless that declares such a parameter.
extension ExperimentReader {
    /// Moves those values from `overrides` into `root`, and returns their names.
    static func applySettings(from overrides: inout [String: String], to root: inout YAMLNode)
        -> [String]
    {
        guard case .mapping = root.content else { return [] }
        return overrides.keys.sorted().filter { name in
            guard root["parameters"]?[name] == nil, let text = overrides[name],
                let changed = self.applying(text, as: name, to: root)
            else { return false }
            (root, overrides[name]) = (changed, nil)
            return true
        }
    }

    /// Returns nil if the file has no place for the setting.
    private static func applying(_ text: String, as name: String, to root: YAMLNode) -> YAMLNode? {
        switch name {
        case "production": return root.setting(name, to: .scalar(text))
        case "ttl":
            let router = root["router"]?.asMapping(withKey: "service")
            return router.map {
                root.setting("router", to: $0.setting(name, to: .scalar(text)).content)
            }
        case "rate":
            guard let customers = root["customers"], customers["journey"] != nil else { return nil }
            return root.setting("customers", to: customers.setting(name, to: .scalar(text)).content)
        case "nodes":
            guard let regions = root["regions"] else { return nil }
            let sized = (regions.text == nil ? regions.elements : [regions]).map {
                $0.asMapping(withKey: "name").setting(name, to: .scalar(text))
            }
            return root.setting("regions", to: .sequence(sized))
        default: return nil
        }
    }

    /// Whether a file lists its regions by name, and says nothing about their nodes.
    static func leavesNodesOpen(_ root: YAMLNode) -> Bool {
        let keys = ["replication-factor", "clocks", "dax"]
        return root["regions"]?.elements.allSatisfy { $0.text != nil } == true
            && keys.allSatisfy { root[$0] == nil } && root["parameters"]?["nodes"] == nil
    }
}

extension YAMLNode {
    /// Returns a mapping with one value added or replaced; an error then names the old one's line.
    fileprivate func setting(_ key: String, to content: Content) -> YAMLNode {
        let line = self[key]?.line ?? self.line
        let entry = YAMLEntry(key: key, line: line, value: YAMLNode(line: line, content: content))
        var entries = self.entries
        if let index = entries.firstIndex(where: { $0.key == key }) {
            entries[index] = entry
        } else {
            entries.append(entry)
        }
        return YAMLNode(line: self.line, content: .mapping(entries))
    }

    /// Expands the short form of a mapping, which is the value of one key.
    fileprivate func asMapping(withKey key: String) -> YAMLNode {
        if case .mapping = self.content { return self }
        return YAMLNode(line: self.line, content: .mapping([])).setting(key, to: self.content)
    }
}
