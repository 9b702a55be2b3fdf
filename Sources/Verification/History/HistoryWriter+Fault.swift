/// Writes the `injected` object of a fault line.
extension HistoryWriter {
    mutating func appendInjected(_ fault: RecordedFault) {
        self.appendRaw(",\"injected\":{\"kind\":")
        self.appendName(fault.kind.rawValue)
        if let shape = fault.shape { self.appendField("shape", word: shape.rawValue) }
        self.appendField("regions", names: fault.regions)
        self.appendField("wholeRegions", names: fault.wholeRegions)
        self.appendField("downRegions", names: fault.downRegions)
        self.appendField("nodes", names: fault.nodes)
        self.appendFieldName("links")
        self.appendArray(fault.links) { writer, links in
            writer.appendRaw("{\"sources\":")
            writer.appendArray(links.sources) { $0.appendName($1) }
            writer.appendField("destinations", names: links.destinations)
            writer.appendRaw("}")
        }
        self.appendField("copies", names: fault.copies)
        self.appendField("cacheNodes", names: fault.cacheNodes)
        self.appendRaw(fault.wipes ? ",\"wipes\":true" : ",\"wipes\":false")
        self.appendFieldName("membership")
        self.appendArray(fault.membership) { writer, region in
            writer.appendRaw("{\"name\":")
            writer.appendName(region.name)
            writer.appendField("nodes", names: region.nodes)
            writer.appendRaw("}")
        }
        self.appendRaw("}")
    }

    private mutating func appendName(_ name: String) { self.appendString(ArraySlice(name.utf8)) }

    private mutating func appendField(_ name: StaticString, names: [String]) {
        self.appendFieldName(name)
        self.appendArray(names) { $0.appendName($1) }
    }

    private mutating func appendArray<Element>(
        _ elements: [Element],
        each append: (inout Self, Element) -> Void
    ) {
        self.appendRaw("[")
        for (index, element) in elements.enumerated() {
            if index > 0 { self.appendRaw(",") }
            append(&self, element)
        }
        self.appendRaw("]")
    }
}
