import Testing

@Suite("Names in written mappings") struct MappingTextTests {
    @Test(
        "a mapping can be read back whatever its columns and tables are named",
        arguments: ["a\n#b", "\u{FFFF}", "\u{D4E},a", String(repeating: "a", count: 1_100)]
    )
    func roundTrip(name: String) throws {
        let dump = """
            CREATE TABLE "\(name)" (id integer PRIMARY KEY, "\(name)" text);
            INSERT INTO "\(name)" VALUES (1, 'x');
            """
        #expect(try Imported(dump, as: "sql").items.count == 1)
    }
}
