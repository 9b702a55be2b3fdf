import DataCommands
import DataModel
import ImportSources
import JSON
import Testing

@Suite("CSV") struct CSVTests {
    private static let people: [AttributeMap] = [
        ["id": 1, "name": "Ada"], ["id": 2, "name": "Bob"],
    ]

    private func read(
        _ text: String,
        as ending: String = "csv",
        _ change: (inout CSVOptions) -> Void = { _ in }
    ) throws -> Imported {
        var options = CSVOptions()
        change(&options)
        let file = try TextFile(text, ending: ending)
        defer { withExtendedLifetime(file) {} }
        return try Imported(path: file.path, csv: options)
    }

    private func warns(_ imported: Imported, _ text: String) -> Bool {
        text.isEmpty ? imported.warnings.isEmpty : imported.warnings.contains { $0.contains(text) }
    }

    @Test(
        "an untidy file gives the items of a clean one",
        arguments: [
            ("sep=;\r\nid;name\r\n1;Ada\r\n2;Bob\r\n", ""),
            ("\"sep=:\"\nid:name\n1:Ada\n2:Bob", ""),
            ("\n,\nid,name\n1,Ada\n , \n2,Bob\n,\n", ""),
            ("id,name\n1,Ada,\n2,Bob,\n", ""), ("id,name,\n1,Ada\n2,Bob,\n", ""),
            ("id,name\r1,Ada\r2,Bob\r\n", ""), ("id,name\r\r\n1,Ada\r\r\n2,\"Bob\"\r\r\n", ""),
            ("People 2026,\n,\nid,name\n1,Ada\n2,Bob\n", "line 3 is read as the header"),
            ("People, all\n\nid;name\n1;Ada\n2;Bob\n", "the title \"People, all\""),
            ("#exported\nid\tname\n1\tAda\n2\tBob\n", "--skip-rows"),
            ("id , name\n 1, \"Ada\" \n2 , Bob \n", "--spaces keep"),
            ("id,name\n1,Ada\n\u{FEFF}id,name\n2,Bob\n", "line 3 repeats the header"),
        ]
    )
    func untidy(text: String, warning: String) throws {
        let imported = try self.read(text)
        #expect(imported.items == Self.people && imported.rejections.isEmpty)
        #expect(self.warns(imported, warning), "\(imported.warnings)")
    }

    @Test(
        "a first row that looks like data is not taken for the header",
        arguments: [
            "1,Ada\n2,Bob\n", "196,242,3\n186,302,3\n", "ada@example.com,Ada\n", "Ada,true\n",
            "u1,Ada\nu2,Bob\nu10,Cy\n", "Ada,London\nBob,London\nCy,Rome\nDi,London\n",
            "3f2b8c1e-9a4d-4e6f-8b1a-7c5d2e9f0a3b,Ada\n", "Ada\t2026-01-05\nBob\t2026-01-06\n",
        ]
    )
    func missingHeader(text: String) throws {
        let failure = Imported.failure(text, as: "csv")
        #expect(failure.contains(":1: the file seems to have no header"))
        #expect(failure.contains("--no-header") && failure.contains("--skip-rows 0"))
        let imported = try self.read(text) { $0.hasHeader = false }
        #expect(imported.items.count == text.split(separator: "\n").count)
    }

    @Test("flags settle the header") func header() throws {
        let years = "land,2025\nChad,7\n"
        #expect(
            try self.read(years) { $0.skippedLines = 0 }.items == [["land": "Chad", "2025": 7]]
        )
        #expect(try self.read(years) { $0.keyColumns = ["land"] }.items.count == 1)
        let bare = try self.read("1,Ada\n2,Bob\n") { $0.hasHeader = false }
        #expect(
            bare.items == [["column1": 1, "column2": "Ada"], ["column1": 2, "column2": "Bob"]]
        )
        let skipped = try self.read("a,\"b\nid,name\n1,Ada\n2,Bob\n") { $0.skippedLines = 1 }
        #expect(skipped.items == Self.people && skipped.warnings.isEmpty)
        let single = try self.read("tags\na;b\nc;d\n")
        #expect(single.items == [["tags": "a;b"], ["tags": "c;d"]])
        #expect(self.warns(single, "--delimiter ';'"))
        #expect(Imported.failure("a,b,a\n", as: "csv").contains(":1: columns 1 and 3 have"))
    }

    @Test("a row with a stray delimiter or quote is rejected alone") func strays() throws {
        let imported = try self.read("id,a,b\n1,x,y,\n2,\"x,y\n3,27\",y\n4,\"x\n5,x,y\n")
        #expect(
            imported.items == [
                ["id": 2, "a": "x,y\n3,27", "b": "y"], ["id": 5, "a": "x", "b": "y"],
            ]
        )
        #expect(imported.rejections.map { $0.prefix(13) } == ["2: expected 3", "5: unbalanced"])
        #expect(self.warns(imported, "a quote in line 3"))
    }

    @Test(
        "quotes in TSV are text unless they enclose fields",
        arguments: [
            ["27\" black", "\"Heroes\" (live)", "x"], ["\"Heroes", "Cable", "27\""],
        ]
    )
    func tabs(names: [String]) throws {
        let rows = names.enumerated().map { "\($0)\t\($1)\n" }.joined()
        let imported = try self.read("id\tname\n" + rows, as: "tsv")
        #expect(
            imported.items.map { $0[Array("name".utf8)] } == names.map { .string(Array($0.utf8)) }
        )
    }

    @Test(
        "a column is numeric only if no value loses its meaning",
        arguments: [
            (["1.50", "12.00"], "number", ""),
            (["1.200", "1.25"], "number", "loses its last zero"),
            (["1.200", "950"], "string", "\"1.200\" in line 2 may group thousands"),
            (["0.125", "1.375"], "number", ""), (["12", "1,50"], "string", "--decimal comma"),
            (["5", "NULL"], "string", "--null NULL"), (["0.5", "1e-05"], "number", ""),
            ([".5", "-.25", "5.", "1.5E+10", "2e3"], "number", ""), (["+3", "-2"], "number", ""),
            (["+49", "+1.4155550100"], "string", "may be a code"),
            (["1", "1e+999"], "string", "in line 3"),
            (["5", "null"], "number", ""), (["null", "true"], "boolean", ""),
            (["1", String(repeating: "7", count: 39)], "string", "in line 3"),
            (["true", "yes"], "string", "not boolean"), (["a", "b", "1984"], "string", ""),
        ]
    )
    func types(values: [String], type: String, warning: String) throws {
        let imported = try self.read(
            "id;v\n" + values.enumerated().map { "\($0);\($1)\n" }.joined()
        )
        #expect(imported.yaml.contains("v: \(type)}"))
        #expect(self.warns(imported, warning), "\(imported.warnings)")
    }

    @Test("the last row can decide a type") func lateValue() throws {
        let imported = try self.read("id\n" + (1...10_001).map { "\($0)\n" }.joined() + "02134\n")
        #expect(imported.items.last == ["id": "02134"])
        #expect(self.warns(imported, "\"02134\" in line 10003"))
    }

    @Test("flags settle numbers") func numbers() throws {
        let german = try self.read("id;v;day\n1;-1.200,5;1.2.26\n2;12.000;\n3;NA;\n") {
            ($0.decimal, $0.nulls) = (UInt8(ascii: ","), [Array("NA".utf8)])
        }
        let first: AttributeMap = ["id": 1, "v": try number("-1200.5"), "day": "1.2.26"]
        #expect(german.items == [first, ["id": 2, "v": 12_000], ["id": 3]])
        let english = try self.read("id;v\n1;12.000\n2;1,200\n") { $0.decimal = UInt8(ascii: ".") }
        #expect(english.items == [["id": 1, "v": 12], ["id": 2, "v": 1_200]])
    }

    @Test("exports of the DynamoDB console keep their types") func console() throws {
        let current = try self.read(
            #"""
            "id","l","s","j"
            "a","[{""M"":{""n"":{""N"":""1""}}}]","{""x""}","{""a"":{""S"":""b"",""c"":1}}"
            """#
        )
        let item: AttributeMap = [
            "id": "a", "l": [.map(["n": 1])], "s": .stringSet([[0x78]]),
            "j": #"{"a":{"S":"b","c":1}}"#,
        ]
        #expect(current.items == [item])
        let older = try self.read(
            "id (S),n (N),x (NULL),s (NS),b (BS)\n1001,2,true,{ 7 },\"{ \"\"AQ==\"\" }\"\n"
        )
        let typed: AttributeMap = [
            "id": "1001", "n": 2, "x": .null, "s": .numberSet([try DecimalNumber(text: [0x37])]),
            "b": .binarySet([[1]]),
        ]
        #expect(older.items == [typed])
    }

    @Test("the console's null is NULL, except among text") func consoleNull() throws {
        let imported = try self.read(
            #"""
            "id","n","l","s"
            "a","1e+3","[{""N"":""1""}]","x"
            "b","null","null","null"
            """#
        )
        let first: AttributeMap = ["id": "a", "n": 1_000, "l": [1], "s": "x"]
        #expect(imported.items == [first, ["id": "b", "n": .null, "l": .null, "s": "null"]])
        #expect(self.warns(imported, "--null null"))
    }

    @Test("escaped formulas survive a round trip") func formulas() throws {
        let texts = ["=1+1", "'=1", "''@a", "'a", "-5", " b "]
        var (plain, escaping) = (
            CSVWriter(escapesFormulas: false), CSVWriter(escapesFormulas: true)
        )
        var bytes: [UInt8] = []
        for text in ["id"] + texts {
            _ = plain.encodeRecord([.string(text)])
            bytes += escaping.encodeRecord([.string(text)])
        }
        let file = String(decoding: bytes, as: UTF8.self)
        #expect(file == "id\n'=1+1\n''=1\n'''@a\n'a\n-5\n\" b \"\n" && escaping.warning == nil)
        #expect(plain.warning?.contains("1 value, such as \"=1+1\"") == true)
        let imported = try self.read(file) { $0.unescapesFormulas = true }
        #expect(imported.items == texts.map { ["id": .string(Array($0.utf8))] })
    }

    @Test(
        "other formats and too many columns are rejected by name",
        arguments: [
            ("- id: 1\n", "yaml", "is YAML"), ("---\nid: 1\n", "txt", "is YAML"),
            ("<?xml version=\"1.0\"?>", "csv", "is XML"), ("PAR1\u{15}", "bin", "is Parquet"),
            (String(repeating: "a,", count: 16_384), "csv", "more than 16,384 columns"),
        ]
    )
    func rejected(text: String, ending: String, message: String) {
        #expect(Imported.failure(text, as: ending).contains(message))
    }

    @Test("the last known extension names the format") func extensions() throws {
        #expect(try Imported("{\"id\":1}\n", as: "csv.json").format == .json)
        #expect(try Imported("[id]\n1\n", as: "json.csv.bak").format == .csv)
    }

    @Test("a table reads back equal in any spelling", arguments: UInt64(1)...150)
    func spellings(seed: UInt64) throws {
        var state = seed
        func pick<Value>(_ values: [Value]) -> Value {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return values[Int(state >> 33) % values.count]
        }
        let (delimiter, newline) = (pick([",", ";", "\t", "|"]), pick(["\n", "\r\n", "\r"]))
        let (padding, trailer) = (pick(["", " "]), pick(["", delimiter]))
        let quotesAll = pick([true, false])
        func line(_ fields: [String]) -> String {
            fields.map { field in
                let isPlain = !field.contains { "\"\n\t \(delimiter)".contains($0) }
                let doubled = field.map { $0 == "\"" ? "\"\"" : String($0) }.joined()
                return isPlain && !quotesAll ? field : "\"\(doubled)\""
            }.joined(separator: delimiter + padding)
        }
        var text = pick(["", "\u{FEFF}"]) + pick(["", "sep=\(delimiter)" + newline])
        text += pick(["", "Sales report" + pick(["", delimiter + delimiter]) + newline])
        text += line(["id", "name", "price"]) + newline
        var expected: [AttributeMap] = []
        for id in 1...pick([1, 3, 8]) {
            let parts = ["a", "é", ",", ";", "\t", "|", "\"", " ", "\n", "7"]
            let (name, price) = (
                "x" + (0..<3).map { _ in pick(parts) }.joined(), pick(["1.50", "-3"])
            )
            text += line(["\(id)", name, price]) + trailer + newline
            text += pick(["", "", newline, delimiter + delimiter + newline])
            let key = try number("\(id)")
            expected.append([
                "id": key, "name": .string(Array(name.utf8)), "price": try number(price),
            ])
        }
        let imported = try self.read(text)
        #expect(imported.items == expected, "seed \(seed): \(text.debugDescription)")
        #expect(imported.rejections.isEmpty, "seed \(seed)")
    }
}
