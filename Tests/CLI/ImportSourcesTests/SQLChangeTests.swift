import DataModel
import ImportSources
import Testing

@Suite("SQL statements that change rows") struct SQLChangeTests {
    private static let dialects = ["-- MySQL dump\n", "-- PostgreSQL database dump\n"]
    /// Lines 2 and 3 of every dump.
    private static let filled = """
        CREATE TABLE t (id int PRIMARY KEY, s text DEFAULT 'a'); CREATE VIEW v AS SELECT * FROM t;
        INSERT INTO t (id) VALUES (1);

        """

    @Test(
        "a change to imported rows is refused, unless only the rows are wanted",
        arguments: [
            "DELETE FROM t WHERE id = 1;", "update public.T set s = 'b';", "DELETE FROM v;",
            "TRUNCATE TABLE other, t;", "TRUNCATE other CASCADE;", "DROP TABLE IF EXISTS t;",
            "DROP SCHEMA public CASCADE;", "ROLLBACK;", "CALL clean_up();",
            "REPLACE INTO t VALUES (2, 'b');", "INSERT IGNORE INTO t VALUES (2, 'b');",
            "INSERT INTO t VALUES (2, 'b') ON CONFLICT (id) DO UPDATE SET s = 'c';",
            "INSERT INTO t VALUES (2, 'b') ON DUPLICATE KEY UPDATE s = 'c';",
            "MERGE INTO t USING u ON t.id = u.id WHEN MATCHED THEN DELETE;",
            "WITH gone AS (DELETE FROM t RETURNING id) SELECT 1;", "RENAME TABLE t TO u;",
            "ALTER TABLE t DROP s;", "ALTER TABLE t RENAME COLUMN s TO name;",
            "ALTER TABLE t ALTER s TYPE text USING upper(s);",
            "ALTER TABLE t ALTER COLUMN s SET DEFAULT 'b';", "CREATE TABLE u AS SELECT * FROM t;",
        ],
        dialects
    )
    func refused(statement: String, dialect: String) throws {
        let dump = dialect + Self.filled + statement
        let failure = Imported.failure(dump, as: "sql")
        #expect(failure.contains(".sql:4: ") && failure.contains("--rows-only"))
        let file = try TextFile(dump, ending: "sql")
        defer { withExtendedLifetime(file) {} }
        let imported = try Imported(path: file.path, isRowsOnly: true)
        #expect(imported.items.first == ["id": 1, "s": "a"])
        #expect(imported.warnings.joined().contains("in line 4"))
    }

    @Test(
        "what dump programs write around the rows needs no option",
        arguments: [
            "DROP TABLE IF EXISTS u;", "DELETE FROM u;", "TRUNCATE TABLE u;", "DROP DATABASE e;",
            "ALTER TABLE t DROP CONSTRAINT c;", "ALTER TABLE t MODIFY id int AUTO_INCREMENT;",
            "ALTER TABLE ONLY t ALTER COLUMN id SET DEFAULT nextval('q');",
            "CHANGE MASTER TO MASTER_LOG_POS=4;", "UPDATE pg_catalog.pg_database SET a = 1;",
        ],
        dialects
    )
    func accepted(statement: String, dialect: String) throws {
        let start = "DROP TABLE IF EXISTS t; TRUNCATE t CASCADE; DELETE FROM t;\n"
        let imported = try Imported(dialect + start + Self.filled + statement, as: "sql")
        #expect(imported.items == [["id": 1, "s": "a"]] && imported.warnings.isEmpty)
    }

    @Test("a dump that writes every row as REPLACE needs no option") func replaceOnly() throws {
        let table = Self.dialects[0] + "CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, n int);"
        let rows = "REPLACE INTO t VALUES (1, 1); REPLACE INTO t VALUES (2, 1);"
        #expect(try Imported(table + rows, as: "sql").items.count == 2)
        // Without its key, a row can only conflict in another unique column.
        let keyless = "REPLACE INTO t (n) VALUES (1), (1);"
        #expect(Imported.failure(table + keyless, as: "sql").contains("REPLACE can change"))
    }

    @Test("changes are executed only in a script of SQLite's dialect") func executed() throws {
        let script = """
            CREATE TABLE t (id TEXT PRIMARY KEY, n INT); INSERT INTO t VALUES ('a', 1), ('b', 1);
            DELETE FROM t WHERE id = 'b'; UPDATE t SET n = 2;
            """
        #expect(Imported.failure(script, as: "sql").contains("--format sqlite-dump"))
        let sqlite = try Imported("PRAGMA encoding = 'UTF-8';" + script, as: "sql")
        #expect(sqlite.items == [["id": "a", "n": 2]])
    }
}
