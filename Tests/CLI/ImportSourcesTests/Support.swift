import CommandKit
import DataModel
import Foundation
import ImportSources

/// A text file that exists as long as this object does.
final class TextFile {
    let path: String

    init(_ text: String, ending: String) throws {
        self.path = NSTemporaryDirectory() + "atoll-porter-\(UUID().uuidString).\(ending)"
        try Files.write(Array(text.utf8), to: self.path)
    }

    deinit { try? Files.remove(self.path) }
}

/// What `atoll table import` would make of a file.
struct Imported {
    var format: FileFormat
    var yaml: String
    var items: [AttributeMap] = []
    /// `line: reason`.
    var rejections: [String] = []
    var warnings: [String] = []

    init(
        path: String,
        mapping yaml: String? = nil,
        key: [String] = [],
        csv: CSVOptions = .init(),
        isRowsOnly: Bool = false
    )
        throws
    {
        var input = try ImportInput(path)
        input.isRowsOnly = isRowsOnly
        let format = try FileFormat(of: input)
        let source = try format.openSource(input, csv: csv)
        self.warnings = source.warnings
        // Also a proposal goes through its text, which must say all of it.
        let text =
            try yaml ?? ImportMappingProposer(source).proposeMapping(table: "shop", key: key).yaml
        let mapping = try ImportMapping(yaml: Array(text.utf8), path: "m.yaml", for: source)
        let converter = RowConverter(mapping, for: source)
        var (items, rejections) = ([AttributeMap](), [String]())
        var counts = source.relations.map { _ in 0 }
        try source.forEachRow { row in
            guard converter.hasRule(for: row.relation) else { return true }
            counts[row.relation] += 1
            do throws(RowRejection) {
                let found = try converter.makeItem(from: row, number: counts[row.relation])
                items.append(found.item.unpacked())
            } catch {
                rejections.append("\(row.line ?? 0): \(error.reason)")
            }
            return true
        }
        (self.format, self.yaml, self.items, self.rejections) = (format, text, items, rejections)
    }

    init(_ text: String, as ending: String, mapping: String? = nil, key: [String] = []) throws {
        let file = try TextFile(text, ending: ending)
        defer { withExtendedLifetime(file) {} }
        try self.init(path: file.path, mapping: mapping, key: key)
    }

    /// The line of the mapping that tells the key, without its comment.
    var key: String { String(self.yaml.split(separator: "\n")[1].split(separator: "  #")[0]) }

    /// Why a file is not imported; empty when it is.
    static func failure(_ text: String, as ending: String, mapping: String? = nil) -> String {
        do {
            _ = try Imported(text, as: ending, mapping: mapping)
            return ""
        } catch {
            return (error as? ClusterError).map { "\($0.message) / \($0.hint)" } ?? "\(error)"
        }
    }
}

func number(_ text: String) throws -> AttributeValue { .number(try DecimalNumber(text: text)) }
