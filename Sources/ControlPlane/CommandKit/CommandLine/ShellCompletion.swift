/// Computes command-line completions; the shell scripts delegate to it, so they never go stale.
public struct ShellCompletion {
    public struct Candidate: Equatable {
        public var word: String
        public var help: String
    }

    private let commands: [CommandSpec]
    private let values: (_ placeholder: String, _ words: [String]) -> [String]

    /// Creates a completer; `values` lists a placeholder's values, given the preceding arguments.
    public init(commands: [CommandSpec], values: @escaping (String, [String]) -> [String]) {
        self.commands = commands.shown
        self.values = values
    }

    /// Returns completions for the last, possibly empty, argument; without any, shells offer files.
    public func candidates(for words: [String]) -> [Candidate] {
        // Shells pass quotes on, and bash makes a word of an equals sign.
        let words = words.map { $0.filter { !"'\"".contains($0) } }
        let begun = words.last == "=" ? "" : words.last ?? ""
        let before = Array(words.dropLast().drop { $0 == "help" }.filter { $0 != "=" })
        if begun.first == "-", let sign = begun.firstIndex(of: "=") {
            let (name, value) = (String(begun[..<sign]), String(begun[sign...].dropFirst()))
            return self.candidates(for: before + [name, value]).map {
                Candidate(word: name + "=" + $0.word, help: $0.help)
            }
        }
        guard !before.contains("--") else { return [] }
        let spec = self.commands.filter { before.starts(with: $0.path) }
            .max { $0.path.count < $1.path.count }
        let all =
            self.completeCommandNames(after: before)
            + (spec.map {
                self.completeArguments(of: $0, after: before, isOption: begun.first == "-")
            } ?? [])
        return all.filter { $0.word.hasPrefix(begun) }
    }

    private func completeCommandNames(after words: [String]) -> [Candidate] {
        guard words.count < 2 else { return [] }
        if let noun = words.first {
            return self.commands.subcommands(of: noun).map {
                Candidate(word: $0.verb, help: $0.summary)
            }
        }
        return self.commands.nouns.map { noun in
            let verbs = self.commands.subcommands(of: noun).map(\.verb).joined(separator: ", ")
            let own = self.commands.first { $0.name == noun }
            return Candidate(word: noun, help: own?.summary ?? verbs)
        }
    }

    private func completeArguments(of spec: CommandSpec, after words: [String], isOption: Bool)
        -> [Candidate]
    {
        var positionals = spec.positionals[...]
        var awaited: String?
        for word in words.dropFirst(spec.path.count) {
            if awaited == nil, word.first != "-" { _ = positionals.popFirst() }
            awaited = awaited == nil ? spec.options.first { $0.name == word }?.value : nil
        }
        if awaited == nil, isOption {
            return spec.shownOptions.map { Candidate(word: $0.name, help: $0.help) }
        }
        guard let placeholder = awaited ?? positionals.first?.name else { return [] }
        return self.values(placeholder, words).map { Candidate(word: $0, help: "") }
    }

    /// Returns a shell's script, which calls `atoll complete -- WORDS`.
    ///
    /// That command prints one line per candidate: the word, a tab and its help.
    public static func script(for shell: String) throws(UsageError) -> String {
        switch shell {
        case "bash":
            return #"""
                _atoll() {
                  mapfile -t COMPREPLY < <(
                    atoll complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null | cut -f1)
                }
                complete -o default -F _atoll atoll

                """#
        case "zsh":
            return #"""
                #compdef atoll
                _atoll() {
                  local -a found=(${(f)"$(atoll complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)"})
                  found=(${${found%$'\t'}/$'\t'/:})
                  if (( $#found )); then _describe atoll found; else _files; fi
                }
                if [[ $funcstack[1] == _atoll ]]; then _atoll; else compdef _atoll atoll; fi

                """#
        case "fish":
            return #"""
                function __atoll_candidates
                    set -l begun (commandline -ct)
                    atoll complete -- (commandline -opc)[2..] "$begun" 2>/dev/null
                end
                complete -c atoll -f -n 'count (__atoll_candidates) >/dev/null' \
                    -a '(__atoll_candidates)'

                """#
        default:
            throw UsageError("unsupported shell \(shell)", hint: "Use bash, zsh or fish.")
        }
    }
}
