import Foundation
import Fuzzing

/// libFuzzer around the harness that `ATOLL_HARNESS` names; `scripts/fuzz` drives it.
///
/// Without that variable it lists the harnesses, and writes their seeds and finds into a folder.
@main enum Fuzzer {
    static let harness = Harness.all.first {
        $0.name == ProcessInfo.processInfo.environment["ATOLL_HARNESS"]
    }

    static func main() throws {
        guard self.harness == nil else {
            var (count, arguments) = (CommandLine.argc, CommandLine.unsafeArgv)
            exit(runDriver(&count, &arguments) { testOneInput($0, $1) })
        }
        for harness in Harness.all {
            print(harness.name, harness.targets)
            guard let root = CommandLine.arguments.dropFirst().first else { continue }
            let folder = URL(fileURLWithPath: "\(root)/\(harness.name)")
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            for (number, input) in (harness.seeds + harness.finds).enumerated() {
                try Data(input).write(to: folder.appendingPathComponent("seed-\(number)"))
            }
        }
    }
}

@_cdecl("LLVMFuzzerTestOneInput")
public func testOneInput(_ start: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    try? Fuzzer.harness?.run(Array(UnsafeBufferPointer(start: start, count: count)))
    return 0
}

@_cdecl("LLVMFuzzerCustomMutator")
public func mutate(_ start: UnsafeMutablePointer<UInt8>, _ count: Int, _ room: Int, _ seed: UInt32)
    -> Int
{
    var mutator = TreeMutator(seed: seed)
    guard let input = mutator.mutated(Array(UnsafeBufferPointer(start: start, count: count))),
        input.count <= room
    else { return mutateBytes(start, count, room) }
    start.update(from: input, count: input.count)
    return input.count
}

@_extern(c, "LLVMFuzzerMutate")
func mutateBytes(_ start: UnsafeMutablePointer<UInt8>, _ count: Int, _ room: Int) -> Int

@_extern(c, "LLVMFuzzerRunDriver")
private func runDriver(
    _ count: UnsafeMutablePointer<Int32>,
    _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
    _ test: @convention(c) (UnsafePointer<UInt8>?, Int) -> Int32
) -> Int32
