public import CommandKit
import OperatingSystem
import RunSets

/// `atoll campaign`: replaces this process with the campaign driver, which checks the values.
public enum CampaignCommand {
    public static let all = CommandSpec.parse(
        """
        campaign: run many seeds, a matrix of experiments or "atoll explore" on Ray or Slurm
        [EXPERIMENT…]: files or built-in names (default: simulations that test Atoll itself)
        -- OPTIONS …: options for each run
        --seeds A..B: the seeds for each combination of experiment, topology and values
        --address RAY: HOST:PORT, local, or auto: a running Ray, else local (default)
        --workers N: size of the private Ray cluster or the Slurm array
        --output FOLDER: folder for the results (default: under .atoll/campaigns)
        --resume FOLDER: continue a campaign with its saved settings
        --topology NAME: a file or a built-in name; may be repeated
        --set NAME=A,B: values for ${NAME} in files and options; may be repeated
        --real: use real clusters; seeds only number the runs
        --explore PARTS: run "atoll explore" in this many parts, and merge the findings
        --include PATH: also send this file or folder; may be repeated
        --binary FILE: the Atoll binary to run (default: this one)
        --slurm: run as a job array; all nodes must see the folder
        --timeout TIME: treat a longer run as hung (default 10m)
        (--shrink N): shrink one failure of each of the first N causes (default 10)
        --json: print the summary as JSON
        $ atoll campaign lose-a-region gray-link --seeds 1..200 # two experiments
        $ atoll campaign --resume night # continue, or show the results again
        = PASS: every run passed
        = FAIL: a run failed, crashed, hung or was abandoned
        = INCONCLUSIVE, or unable to run
        """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) -> Int32 {
        let options = command.options.map { $1.isEmpty ? $0 : "\($0)=\($1)" }
        do throws(ClusterError) {
            let line = try CampaignProgram.commandLine(
                command.positionals + options + ["--"] + command.program
            )
            execvp(line[0], line.map { strdup($0) } + [nil])
            throw ClusterError(FileError("start", line[0]))
        } catch {
            console.printError(error.message, hint: error.hint)
            return ExitCode.inconclusive
        }
    }

    /// Gives a bare `--ray` of `atoll run` its default value.
    public static func normalizeFlags(_ arguments: [String]) -> [String] {
        guard arguments.first == "run",
            let index = arguments.prefix(while: { $0 != "--" }).firstIndex(of: "--ray"),
            arguments.dropFirst(index + 1).first?.hasPrefix("-") ?? true
        else { return arguments }
        var arguments = arguments
        arguments[index] = "--ray=auto"
        return arguments
    }
}
