import DataModel
import ImportSources
import Testing

@Suite("Mappings") struct MappingTests {
    @Test(
        "the key of a CSV file is inferred",
        arguments: [
            ("name,id\na,1\nb,2\n", "{id: number}"),
            ("name,id\na,1\nb,2\nc,2\n", "{id: number}"),
            ("a,SK,PK\n1,x,y\n", "{PK: string, SK: string}"),
            ("zip;town\n01067;Dresden\n80331;München\n", "{zip: string}"),
            ("artist\tyear\ttitle\na\t1\tx\na\t1\ty\nb\t2\tx\n", "{artist: string, title: string}"),
            ("row,b\n1,1\n1,1\n", "{_row: number}"),
            ("a,ok,c\n1,true,x\n1.0,false,y\n", "{a: number, c: string}"),
        ]
    )
    func guessedKey(text: String, key: String) throws {
        let imported = try Imported(text, as: "csv")
        #expect(imported.key == "key: " + key)
        #expect(imported.rejections.isEmpty)
    }

    @Test(
        "a guessed key holds for the last row",
        arguments: [
            (2, #""""#), (2, "7"), (2, "\"\(String(repeating: "x", count: 1_025))\""),
            (10_000, "null"), (10_000, #""n1""#),
        ]
    )
    func lastRow(count: Int, last: String) throws {
        let values = (1...count).map { "\"n\($0)\"" } + [last]
        let lines = values.enumerated().map { #"{"a":1,"b":\#($1),"c":\#($0)}"# }
        let imported = try Imported(lines.joined(separator: "\n"), as: "jsonl")
        #expect(imported.key == "key: {a: number, c: number}" && imported.rejections.isEmpty)
    }

    @Test("columns of CSV have types where all their fields agree") func columns() throws {
        let imported = try Imported(
            "id,\"a: {b}\",code,ok,\n1,1.5,12e3,True,\n2,,7,false,x\n3,1\n,1,1,true,\n",
            as: "csv"
        )
        let first: AttributeMap = [
            "id": 1, "a: {b}": try number("1.5"), "code": "12e3", "ok": true,
        ]
        #expect(imported.items == [first, ["id": 2, "code": "7", "ok": false, "column5": "x"]])
        #expect(
            imported.rejections == [
                "4: expected 5 fields, as in the header", "5: id of the key is missing",
            ]
        )
    }

    @Test(
        "every supported JSON layout gives the same item",
        arguments: [
            #"{"id": 1, "a": ["x", null]}"#, "[\n{\"id\": 1,\n \"a\": [\"x\", null]}]",
            #"{"Item": {"id": {"N": "1"}, "a": {"L": [{"S": "x"}, {"NULL": true}]}}}"#,
            #"{"Items": [{"id": {"N": "1"}, "a": {"L": [{"S": "x"}, {"NULL": true}]}}], "N": 1}"#,
        ]
    )
    func json(text: String) throws {
        #expect(try Imported(text, as: "json").items == [["id": 1, "a": ["x", .null]]])
    }

    @Test("items that DynamoDB would reject are reported with their line numbers") func rejections()
        throws
    {
        let deep = String(repeating: "[", count: 40) + String(repeating: "]", count: 40)
        let lines = [
            #"{"id": "a"}"#, "{", "7", #"{"id": ""}"#, #"{"id": "b", "n": 1e999}"#, "",
            #"{"id": "c", "d": \#(deep)}"#, #"{"id": null}"#, #"{"id": "e", "": 1}"#,
            #"{"id": "f", "s": "\#(String(repeating: "x", count: 410_000))"}"#,
        ]
        let imported = try Imported(lines.joined(separator: "\n"), as: "jsonl", key: ["id"])
        #expect(imported.items == [["id": "a"]])
        #expect(
            imported.rejections == [
                "2: not JSON", "3: not an object", "4: id of the key is empty",
                "5: a number that DynamoDB cannot store", "7: nested deeper than DynamoDB allows",
                "8: id of the key is not of type string",
                "9: an attribute's name is empty or too long",
                "10: larger than 400 KB",
            ]
        )
    }

    @Test("foreign keys become parent relationships or indexes") func relations() throws {
        let imported = try Imported(
            """
            CREATE TABLE staff(id INT PRIMARY KEY, boss INT REFERENCES Staff, entity TEXT);
            CREATE TABLE rooms(floor INT, door TEXT, PRIMARY KEY(floor, door));
            CREATE TABLE badges(staff INT PRIMARY KEY REFERENCES staff);
            CREATE TABLE visits(who INT NOT NULL REFERENCES staff, d TEXT NOT NULL, f INT NOT NULL,
              FOREIGN KEY(d, f) REFERENCES rooms(door, floor) ON DELETE CASCADE);
            CREATE TABLE notes(id INT PRIMARY KEY, about INT REFERENCES staff);
            """,
            as: "sql"
        )
        let text = imported.yaml.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        for rule in [
            #"{PK: "staff#{id}", SK: staff, _entity: staff, GSI1PK: "staff#{boss}","#,
            #"{PK: "rooms#{floor}#{door}", SK: rooms, _entity: rooms}"#,
            #"{PK: "staff#{staff}", SK: badges, _entity: badges}"#,
            #"{PK: "rooms#{f}#{d}", SK: "visits#{@row:10}", _entity: visits,"#,
            #"_entity: visits, GSI1PK: "staff#{who}","#,
            #"{PK: "notes#{id}", SK: notes, _entity: notes, GSI1PK: "staff#{about}","#,
        ] {
            #expect(text.contains(rule), "\(imported.yaml)")
        }
        #expect(!text.contains("GSI2"))
    }

    @Test("an edited mapping renames, retypes, leaves out and adds") func edited() throws {
        let imported = try Imported(
            "n,born,tags,secret\n7,1990,\"[\"\"b\"\",\"\"a\"\",\"\"b\"\"]\",x\n8,soon,[],y\n",
            as: "csv",
            mapping: """
                table: people
                key: {pk: string, place: number}
                from:
                  rows:
                    add: {pk: "{{{secret}}/{n:3}", place: "{@row}"}
                    columns: {born: number as year of birth, tags: set, secret: skip}
                """
        )
        let item: AttributeMap = [
            "pk": "{x}/007", "place": 1, "n": "7", "year of birth": 1990,
            "tags": .stringSet([[0x61], [0x62]]),
        ]
        #expect(imported.items == [item])
        #expect(imported.rejections == ["3: year of birth: not a number"])
    }

    @Test(
        "a mapping error is reported with its line number",
        arguments: [
            ("from: {rowz: {}}", #"m.yaml:3: there is no table "rowz" / Did you mean "rows"?"#),
            (
                "from: {rows: {columns: {nane: string}}}",
                #"no column "nane" / Did you mean "name"?"#
            ),
            ("from: {rows: {columns: {name: strnig}}}", #"Did you mean "string"?"#),
            ("from: {rows: {add: {a: {id}}}}", "Put a template in quotes"),
            (#"from: {rows: {add: {a: "{id"}}}"#, "a brace of a is not closed"),
            (#"from: {rows: {add: {a: "{nane}"}}}"#, #"no column "nane""#),
            ("indexes: {by: {a: boolean}}", "there is no key type"),
            ("indexes: {by: {}}", "a key must have one or two attributes"),
            ("table: again", "is a duplicate"), ("", "a mapping needs table, key and from"),
        ]
    )
    func mistakes(rest: String, message: String) {
        let mapping = "table: people\nkey: {id: number}\n" + rest
        let failure = Imported.failure("id,name\n1,a\n", as: "csv", mapping: mapping)
        #expect(failure.contains(message), "\(failure)")
    }
}
