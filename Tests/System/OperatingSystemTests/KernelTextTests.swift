import OperatingSystem
import Testing

@Suite("Kernel text") struct KernelTextTests {
    private static let fields = "T 11 12 13 0 -1 4194304 81 0 0 0 300 45 7 8 20 0 1 0 98765"

    @Test(arguments: ["atoll", "", "a b", "a) R 1 2 (b", "a\nb", "é)"])
    func statusIgnoresTheProgramName(name: String) throws {
        let text = "42 (\(name)) \(Self.fields) 5 6\n"
        let status = try #require(ProcessStatus(parsing: Array(text.utf8)))
        #expect(status.state == .stopped)
        #expect([status.parent, status.group, status.session] == [11, 12, 13])
        #expect([status.cpuTicks, status.startTicks] == [345, 98_765])
    }

    @Test func incompleteStatusIsUnknown() {
        let bytes = Array("42 (atoll) \(Self.fields)".utf8)
        for count in 0...bytes.count - "98765".count {
            #expect(ProcessStatus(parsing: Array(bytes[..<count])) == nil)
        }
        #expect(ProcessStatus(parsing: bytes + "x".utf8) == nil)
    }

    @Test(
        arguments: [
            ("", []), ("\0", [""]), ("a\0\0b c\0", ["a", "", "b c"]), ("a\0\0", ["a", ""]),
            ("a new title", ["a new title"]),
        ] as [(String, [String])]
    )
    func splitsStrings(text: String, strings: [String]) {
        #expect(KernelText.strings(in: Array(text.utf8)) == strings)
    }

    @Test func findsLabelsOnlyAtTheStartOfALine() {
        let bytes = Array("SwapCached: 1 kB\nCached:\t  2 kB \n".utf8)
        #expect(KernelText.words(in: bytes, after: "Cached:") == ["2", "kB"])
        #expect(KernelText.words(in: bytes, after: "Free:").isEmpty)
    }

    @Test(arguments: [
        ("", "", 8), ("3,00000001", "max 100000", 3), ("ffff", "", 8), ("ff", "250000 100000", 2),
        ("ff", "50000 100000", 1), ("f", "1 0", 4),
    ])
    func countsProcessors(mask: String, quota: String, count: Int) {
        let status = Array("Name:\tatoll\nCpus_allowed:\t\(mask)\nCpus_allowed_list:\t0\n".utf8)
        let limit = Array("\(quota)\n".utf8)
        #expect(HostSystem.countProcessors(online: 8, status: status, quota: limit) == count)
    }

    @Test(arguments: ["0100007F", "00000000000000000000000001000000"], ["0A", "01"])
    func parsesPortRows(address: String, state: String) throws {
        let line = "  3: \(address):1F40 \(address):0050 \(state) 0:0 00:0 0  1000   0 4711 1\n"
        let row = try #require(PortTable.Row(parsing: Array(line.utf8)))
        #expect(row.port == 8_000)
        #expect(row.inode == "4711")
        #expect(row.isListening == (state == "0A"))
    }

    @Test(arguments: [
        "", "0: 0100007F:1F40",
        "sl local_address rem_address st tx_queue rx_queue tr tm->when retrnsmt uid timeout inode",
    ])
    func skipsOtherLinesOfPortTables(line: String) {
        #expect(PortTable.Row(parsing: Array(line.utf8)) == nil)
    }
}
