public import DataModel
import DynamoAPI
import JSON
public import Primitives

/// The output format of an export.
public enum ExportFormat: String, Sendable {
    case json = "DYNAMODB_JSON"
    case ion = "ION"

    /// Appends the line of a full export.
    public func append(_ item: Item, to out: inout [UInt8]) {
        switch self {
        case .json:
            self.append("{\"Item\":", item, &out)
        case .ion:
            self.append("$ion_1_0 {Item:", item, &out)
        }
        out += "}\n".utf8
    }

    /// Appends the line of an incremental export.
    public func append(keys: Item, old: Item?, new: Item?, at time: WallTime, to out: inout [UInt8])
    {
        let micros = time.nanoseconds / 1_000
        switch self {
        case .json:
            out += "{\"Metadata\":{\"WriteTimestampMicros\":{\"N\":\"\(micros)\"}}".utf8
            self.append(",\"Keys\":", keys, &out)
            self.append(",\"OldImage\":", old, &out)
            self.append(",\"NewImage\":", new, &out)
            out += "}\n".utf8
        case .ion:
            self.append("$ion_1_0 {Record:{Keys:", keys, &out)
            out += ",Metadata:{WriteTimestampMicros:\(micros).}".utf8
            self.append(",OldImage:", old, &out)
            self.append(",NewImage:", new, &out)
            out += "}}\n".utf8
        }
    }

    private func append(_ lead: String, _ item: Item?, _ out: inout [UInt8]) {
        guard let item else { return }
        out += lead.utf8
        switch self {
        case .json:
            var writer = JSONWriter(reserving: 2 * item.bytes.count + 64)
            writer.item(item)
            out += writer.bytes
        case .ion:
            IonWriter.append(item.entries, to: &out)
        }
    }
}
