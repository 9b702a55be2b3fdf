public import Primitives

/// Measured round trips between AWS regions.
///
/// The data (`Data/aws-rtt.csv`) are medians and ninetieth percentiles over one year of TCP pings
/// between regions by cloudping.co, as committed on 2025-07-17 to
/// https://github.com/commonwarexyz/monorepo (examples/estimator, p50.json and p90.json). They hold
/// every ordered pair of 33 regions. The two directions of a pair differ only by noise, because
/// either one is a whole round trip; we take their mean, and half of it as the delay each way.
public enum RegionLatencies {
    /// Sorted names of the regions that the data know.
    public static let regions: [String] = Self.table.regions

    /// The median round trip between two regions, or nil when the data lack one of them.
    public static func roundTripTime(from source: String, to target: String) -> Nanoseconds? {
        guard let source = Self.table.regions.firstIndex(of: source),
            let target = Self.table.regions.firstIndex(of: target)
        else { return nil }
        guard source != target else { return 0 }
        return (Self.table.medians[source][target] + Self.table.medians[target][source]) / 2
    }

    private struct RoundTripMatrix {
        var regions: [String]
        var medians: [[Nanoseconds]]
    }

    private static let table: RoundTripMatrix = Self.parseCSV(
        EmbeddedFiles.bytes(of: "aws-rtt.csv")
    )

    /// Lines of `from,to,p50,p90` in milliseconds with one decimal, sorted by both names.
    ///
    /// Every process of a cluster reads them at its start, so this makes one pass over the bytes.
    private static func parseCSV(_ bytes: [UInt8]) -> RoundTripMatrix {
        var table = RoundTripMatrix(regions: [], medians: [])
        var index = (bytes.firstIndex(of: UInt8(ascii: "\n")) ?? 0) + 1
        var (lineStart, column, tenths) = (index, 0, Nanoseconds(0))
        while index < bytes.count {
            let byte = bytes[index]
            index += 1
            if byte == UInt8(ascii: "\n") {
                precondition(column == 3, "aws-rtt.csv: four columns")
                table.medians[table.medians.count - 1].append(tenths * .microseconds(100))
                (lineStart, column, tenths) = (index, 0, 0)
            } else if byte == UInt8(ascii: ",") {
                column += 1
                precondition(column != 3 || bytes[index - 3] == UInt8(ascii: "."), "one decimal")
                guard column == 1 else { continue }
                let source = String(decoding: bytes[lineStart..<index - 1], as: UTF8.self)
                guard table.regions.last != source else { continue }
                table.regions.append(source)
                table.medians.append([])
            } else if column == 2, byte != UInt8(ascii: ".") {
                tenths = 10 * tenths + Nanoseconds(byte - UInt8(ascii: "0"))
            }
        }
        precondition(table.medians.allSatisfy { $0.count == table.regions.count })
        precondition(table.regions == table.regions.sorted())
        return table
    }
}
