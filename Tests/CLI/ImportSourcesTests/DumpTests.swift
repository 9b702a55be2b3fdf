import CommandKit
import DataModel
import ImportSources
import Testing

/// The files in `Dumps` are one shop as SQLite 3.40, PostgreSQL 15 and MariaDB 10.11 wrote it, each
/// with triggers or procedures whose bodies insert rows.
@Suite("Dumps") struct DumpTests {
    private static func path(_ name: String) -> String {
        Files.parentDirectory(of: #filePath) + "/Dumps/\(name).sql"
    }

    @Test(
        "every program's dump of one shop gives the same items",
        arguments: zip(
            ["sqlite", "postgres", "postgres-inserts", "mysql"],
            [FileFormat.sqliteDump, .postgres, .postgres, .mysql]
        )
    )
    func sameItems(name: String, format: FileFormat) throws {
        let imported = try Imported(path: Self.path(name))
        let digits = "-12345678901234567890.0123456789"
        let price: AttributeValue =
            format == .sqliteDump ? .string(Array(digits.utf8)) : try number(digits)
        let first: AttributeMap = [
            "PK": "customers#1", "SK": "customers", "entity": "customers", "id": 1,
            "name": "O'Hara; \\ \"Zoë\"\n\ttwo", "vip": true,
            "prefs": ["size": 3, "likes": ["tea"]], "photo": .binary([0, 0xFF, 0x27, 0x5C]),
        ]
        let second: AttributeMap = [
            "PK": "customers#2", "SK": "customers", "entity": "customers", "id": 2, "name": "",
            "vip": false,
        ]
        let product: AttributeMap = [
            "PK": "products#p-1", "SK": "products", "entity": "products", "sku": "p-1",
            "price": price, "tags": "{a,b}",
        ]
        let order: AttributeMap = [
            "PK": "orders#1", "SK": "orders", "entity": "orders", "GSI1PK": "customers#1",
            "GSI1SK": "orders#0000000001", "id": 1, "customer_id": 1, "placed": "2026-12-24",
        ]
        let line: AttributeMap = [
            "PK": "orders#1", "SK": "lines#0000000001", "entity": "lines", "GSI1PK": "products#p-1",
            "GSI1SK": "lines#0000000001#0000000001", "order_id": 1, "n": 1, "sku": "p-1",
        ]
        let lineOfNothing: AttributeMap = [
            "PK": "orders#1", "SK": "lines#0000000002", "entity": "lines",
            "GSI1SK": "lines#0000000001#0000000002", "order_id": 1, "n": 2,
        ]
        #expect(imported.format == format)
        #expect(imported.rejections.isEmpty)
        #expect(imported.items.count == 6)
        for item in [first, second, product, order, line, lineOfNothing] {
            #expect(imported.items.contains(item), "\(item)")
        }
    }

    @Test(
        "a dump of SQLite reaches no file, and ends",
        arguments: [
            "ATTACH 'FILE' AS other;", "VACUUM INTO 'FILE';", "SELECT load_extension('FILE');",
            "SELECT writefile('FILE', 'a');", "CREATE VIRTUAL TABLE v USING fts5(a);",
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT count(*) FROM n;",
            "INSERT INTO t VALUES (zeroblob(900000000));",
        ]
    )
    func confined(statement: String) throws {
        let place = try TextFile("", ending: "db")
        try Files.remove(place.path)
        let dump = "CREATE TABLE t(a);\n" + statement.replacing("FILE", with: place.path)
        #expect(Imported.failure(dump, as: "sql").contains(".sql:2:1: "))
        #expect(!Files.exists(place.path))
    }

    @Test(
        "a dump that is cut off is not imported",
        arguments: [
            "BEGIN TRANSACTION;\nCREATE TABLE t(a);\nINSERT INTO t VALUES (1);\n",
            "CREATE TABLE t(a);\nINSERT INTO t VALUES ('a;",
            "CREATE TABLE t (a int);\nCOPY t (a) FROM stdin;\n1\n2\n",
            "-- MySQL dump\nCREATE TABLE t (a int);\nINSERT INTO t VALUES (1),(2",
            "-- MySQL dump\nCREATE TABLE t (a int);\nDELIMITER //\nCREATE PROCEDURE p() BEGIN",
            "CREATE TABLE t(a);\nCREATE TRIGGER r AFTER INSERT ON t BEGIN SELECT 1;",
        ]
    )
    func cutOff(dump: String) { #expect(Imported.failure(dump, as: "sql").contains("truncated")) }

    @Test("partition rows belong to their parent table, and SQL expressions are rejected")
    func postgres()
        throws
    {
        let dump = """
            SET client_encoding = 'UTF8';
            CREATE TABLE public."Log" (id int PRIMARY KEY, key text, at date)
              PARTITION BY RANGE (id);
            CREATE TABLE public.log_1 (id int, key text, at date);
            ALTER TABLE ONLY public."Log" ATTACH PARTITION public.log_1 FOR VALUES FROM (0) TO (9);
            INSERT INTO log_1 VALUES (-1, E'\\u00e9\\101', '2026-01-01'::date)
              ON CONFLICT DO NOTHING;
            INSERT INTO "Log" VALUES (2, 'a', now()), ('NaN', 'b', NULL), (3);
            """
        let imported = try Imported(dump, as: "sql")
        #expect(imported.items == [["id": -1, "key": "éA", "at": "2026-01-01"]])
        #expect(
            imported.rejections == [
                "8: a value is an expression", "8: id: not a number",
                "8: the numbers of values and columns differ",
            ]
        )
    }

    @Test("no row is passed over in silence") func passedOver() throws {
        let mysql = """
            -- MySQL dump
            CREATE TABLE t (a int PRIMARY KEY);
            DELIMITER ;
            INSERT INTO t VALUES (1);
            delimiter //
            create procedure p() begin insert into t values (9); end//
            delimiter\t;
            INSERT INTO t VALUES (2);
            INSERT INTO t VALUES ROW(3);
            """
        let imported = try Imported(mysql, as: "sql")
        #expect(imported.items == [["a": 1], ["a": 2]])
        #expect(imported.rejections == ["9: an INSERT without VALUES (…) is not supported"])
        let sqlite = "CREATE TABLE trigger(a INT PRIMARY KEY); INSERT INTO trigger VALUES (1);"
        #expect(try Imported(sqlite, as: "sql").items == [["a": 1]])
    }

    @Test(
        "rows without a schema keep their types",
        arguments: ["INSERT", "INSERT IGNORE", "PRAGMA foreign_keys=OFF; INSERT OR REPLACE"]
    )
    func onlyInserts(verb: String) throws {
        let first = "\(verb) INTO t (id, zip) VALUES (1, '12');\n"
        let named = try Imported(first + "INSERT INTO t (n, ID) VALUES (-3, 2);", as: "sql")
        guard verb != "INSERT IGNORE" else { return #expect(named.key == "key: {row: number}") }
        #expect(named.items == [["id": 1, "zip": "12"], ["id": 2, "n": -3]])
        #expect(named.key == "key: {id: number}")
        let row = "\(verb) INTO t VALUES (1, TRUE);"
        let positional = try Imported(row, as: "sql")
        #expect(positional.items == [["column1": 1, "column2": true]])
        #expect(positional.warnings.joined().contains("no CREATE TABLE"))
        #expect(Imported.failure(first + row, as: "sql").contains("only some rows"))
    }

    @Test(
        "stray text is named, and hides no rows",
        arguments: [
            ("INSERT\u{A0}INTO t (a) VALUES (1);", "no-break space"),
            ("INSERT INTO t (a) VALUES (1),\u{A0}(2);", "no-break space"),
            ("INSERT INTO t (a) VALUES (‘a’);", "typographic quote"),
            ("\u{1B}[32mINSERT INTO t (a) VALUES (1);\u{1B}[0m", "color code"),
            ("```sql\nINSERT INTO t (a) VALUES (1);\n```", "Markdown fence"),
            ("INSERT INTO t (a) VALUES (1); Done", "begins with 'Done'"),
            ("INSERT INTO t (a) VALUES (1),,(2);", "cannot read all rows"),
        ]
    )
    func strayText(dump: String, cause: String) {
        #expect(Imported.failure(dump, as: "sql").contains(cause))
    }

    @Test("a row that gives one attribute two values is rejected")
    func repeatedColumn() throws {
        let imported = try Imported(
            "INSERT INTO t (id, a, a) VALUES (1, 2, 3), (2, 4, 4);",
            as: "sql"
        )
        #expect(imported.items == [["id": 2, "a": 4]])
        #expect(imported.rejections.first?.contains("a: two columns") == true)
    }

    @Test("a written mapping keeps the names of key columns", arguments: ["n:5", "\u{301}n"])
    func keyColumnNames(name: String) throws {
        let dump = """
            CREATE TABLE t ("\(name)" int PRIMARY KEY); CREATE TABLE u (id int);
            INSERT INTO t VALUES (7);
            """
        #expect(try Imported(dump, as: "sql").items.first?[Array("PK".utf8)] == "t#7")
    }

    @Test(
        "rows in another file count as rejected",
        arguments: [
            "COPY t FROM 'a.csv';", #"\copy public."t"(a) from a.csv"#,
            "LOAD DATA INFILE 'a.csv' INTO TABLE t;",
        ]
    )
    func rowsElsewhere(statement: String) throws {
        let head = "SET x = 1; CREATE TABLE t (a text PRIMARY KEY);"
        let dump = try Imported("\(head) INSERT INTO t VALUES ('‘a’');\n\(statement)", as: "sql")
        #expect(dump.items == [["a": "‘a’"]] && dump.rejections.count == 1)
    }

    @Test("SQLite unistr calls and MySQL binary literals are imported") func newer() throws {
        let sqlite = #"CREATE TABLE t(a PRIMARY KEY); INSERT INTO t VALUES(unistr('a\u000ab\\'));"#
        #expect(try Imported(sqlite, as: "sql").items == [["a": "a\nb\\"]])
        let mysql = #"""
            CREATE TABLE `t` (`a` varbinary(2), `b` bit(1), `c` double, PRIMARY KEY (`a`(2))
            ) ENGINE=InnoDB; # a comment
            INSERT INTO `t` VALUES (_binary 'a\0',_binary '\0',-1.5e-3),(0x0102,b'1',1);
            """#
        let first: AttributeMap = [
            "a": .binary([0x61, 0]), "b": false, "c": try number("-0.0015"),
        ]
        let second: AttributeMap = ["a": .binary([1, 2]), "b": true, "c": 1]
        #expect(try Imported(mysql, as: "sql").items == [first, second])
    }
}
