public import CommandKit
import Topology
import YAML

/// What a file says of tables.
///
/// Read is what `aws dynamodb describe-table` prints, one or many; what `create-table
/// --cli-input-json` takes; and templates of CloudFormation, SAM and the CDK.
public struct TableFile: Sendable {
    public var tables: [TableDescription]
    /// What was made up because the file does not say it.
    public var notes: [String]

    /// What the file leaves open, and somebody else says.
    public struct Settings: Sendable {
        /// The cluster's.
        public var regions: [String]
        /// Where the tables are to be, whatever the file says.
        public var chosen: [String]?
        /// Parameters of a template, and what else only AWS would know, by name.
        public var parameters: [String: String] = [:]

        public init(regions: [String]) { self.regions = regions }
    }

    /// - Throws: every fault of the file at once, each with its line and the way out.
    public static func read(
        _ path: String,
        _ settings: Settings
    ) throws(ClusterError) -> TableFile {
        let bytes: [UInt8]
        do throws(FileError) {
            bytes = try Files.read(path)
        } catch {
            throw ClusterError(
                error.description,
                hint: "Create one: aws dynamodb describe-table --table-name NAME > \(path)"
            )
        }
        var reader = TableFileReader(path: path, settings: settings)
        do throws(YAMLError) {
            let root = try YAMLParser.document(in: JSONText.asOneDocument(bytes), .template)
            reader.read(root ?? YAMLNode(line: 1, content: .mapping([])))
        } catch {
            reader.report(error.line, error.message)
        }
        guard reader.faults.isEmpty else {
            throw ClusterError(
                "no tables were created"
                    + reader.sortedFaults.map { "\n  \($0.description)" }.joined(),
                hint: reader.hint
            )
        }
        return TableFile(tables: reader.tables, notes: reader.notes)
    }
}

/// JSON as tools write it, made readable for libyaml.
enum JSONText {
    /// A whole file as one document; anything but JSON stays as it is.
    ///
    /// Values one after another, as a loop over `describe-table` prints them, become a list; and
    /// two escapes that stand for one character become that character.
    static func asOneDocument(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.first(where: { $0 > 0x20 }) == UInt8(ascii: "{") else { return bytes }
        var result: [UInt8] = []
        result.reserveCapacity(bytes.count + 2)
        var (index, depth, count) = (0, 0, 0)
        var isInText = false
        while index < bytes.count {
            let byte = bytes[index]
            if isInText, byte == UInt8(ascii: "\\") {
                let character = self.character(bytes[index...])
                result +=
                    character.map { Array(String($0).utf8) } ?? Array(bytes[index...].prefix(2))
                index += character == nil ? 2 : 12
                continue
            }
            index += 1
            switch byte {
            case UInt8(ascii: "\""): isInText.toggle()
            case UInt8(ascii: "{") where !isInText:
                if depth == 0, count > 0 { result.append(UInt8(ascii: ",")) }
                if depth == 0 { count += 1 }
                depth += 1
            case UInt8(ascii: "}") where !isInText: depth -= 1
            default: break
            }
            result.append(byte)
        }
        return count > 1 ? [UInt8(ascii: "[")] + result + [UInt8(ascii: "]")] : result
    }

    /// The character of a pair such as `\ud83c\udfdd` (RFC 8259 §7) at the start; nil for others.
    private static func character(_ bytes: ArraySlice<UInt8>) -> Unicode.Scalar? {
        func unit(at offset: Int) -> UInt32? {
            let escape = bytes.dropFirst(offset).prefix(6)
            guard escape.count == 6, escape.starts(with: [UInt8(ascii: "\\"), UInt8(ascii: "u")])
            else { return nil }
            return UInt32(String(decoding: escape.dropFirst(2), as: UTF8.self), radix: 16)
        }
        guard let high = unit(at: 0), let low = unit(at: 6), high >> 10 == 0x36, low >> 10 == 0x37
        else { return nil }
        return Unicode.Scalar(0x10000 + (high & 0x3FF) << 10 + low & 0x3FF)
    }
}
