import Testing
import UserText

@Suite("Escaping users' text") struct EscapeTests {
    @Test("a terminal gets one line without control characters") func terminal() {
        #expect(
            TextEscaper.escapeForTerminal("é\u{1B}[2J\r\n\u{202E}")
                == #"é\u{1b}[2J\u{d}\u{a}\u{202e}"#
        )
        #expect(TextEscaper.escapeForTerminal("abcd", max: 3) == "abc…")
    }

    @Test(
        "a shell gets one word",
        arguments: [
            ("a/b.csv", "a/b.csv"), ("", "''"), ("my $x", "'my $x'"), ("it's", #"'it'\''s'"#),
            ("'\u{301}", "''\\''\u{301}'"), ("a\n'\\", #"$'a\x0A\x27\x5C'"#),
        ]
    )
    func shell(word: String, expected: String) {
        #expect(TextEscaper.quoteForShell(word) == expected)
    }

    @Test("a script gets only POSIX quotes") func shellScript() {
        #expect(TextEscaper.quoteForShellScript("a\n'$x") == "'a\n'\\''$x'")
    }

    @Test("XML stays well-formed") func xml() {
        #expect(
            TextEscaper.escapeForXML("<a b=\"&\">\u{FFFE}\u{1}")
                == "&lt;a b=&quot;&amp;&quot;&gt;??"
        )
    }

    @Test("an annotation stays one workflow command") func annotation() {
        #expect(TextEscaper.escapeForGitHubActions("5%\r\n::a,\u{1B}") == #"5%25%0D%0A::a,\u{1b}"#)
        #expect(TextEscaper.escapeForGitHubActions("a:b,c", isProperty: true) == "a%3Ab%2Cc")
    }
}
