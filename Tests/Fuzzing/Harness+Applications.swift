import Foundation
import Journeys
import TableTemplates
import YAML

/// The files that define a user's application, and the cookies that it sets.
extension Harness {
    static let applications: [Harness] = [
        // The input is a `.tf` file, in which the plan's unknown values must be found.
        Harness("terraform-source", "Lab/TableTemplates") { input in
            try Self.openTemplate("plan.json", among: ["plan.json": Self.plan, "main.tf": input])
        },
        // The input is the rest of a `serverless.yml`, whose function uses `custom.value`.
        Harness("serverless-variables", "Lab/TableTemplates System/YAML") { input in
            let files = ["serverless.yml": Self.service + input, "part.yml": bytes("a: {b: c}")]
            try Self.openTemplate("serverless.yml", among: files)
        },
        // Each line is a request's target and the Set-Cookie header of its response.
        Harness("cookies", "Lab/Journeys") { input in
            let now = 1_700_000_000.0
            var jar = CookieJar()
            for line in input.split(separator: 0x0A) {
                let (target, header) = word(of: line)
                jar.store(string(header), from: target, now: now)
                var again = jar
                again.store(string(header), from: target, now: now)
                hold("a repeated header changes nothing") {
                    again.header(for: target, now: now) == jar.header(for: target, now: now)
                }
            }
            let target = word(of: input).word
            let sent = try need(jar.header(for: target, now: now))
            let later = jar.header(for: target, now: now + 3_600) ?? ""
            hold("cookies only expire with time") { later.utf8.count <= sent.utf8.count }
        },
    ]

    private static let service = bytes(
        """
        service: shop
        provider: {name: aws, runtime: python3.12}
        functions: {front: {handler: app.front, environment: {VALUE: "${self:custom.value}"}}}

        """
    )

    private static let plan = bytes(
        """
        {"format_version": "1.2", "terraform_version": "1.11.4",
         "planned_values": {"root_module": {"resources": [
          {"address": "aws_sqs_queue.jobs", "mode": "managed", "type": "aws_sqs_queue",
           "name": "jobs", "values": {"name": "jobs", "region": "us-east-1"}},
          {"address": "aws_lambda_function.front", "mode": "managed", "name": "front",
           "type": "aws_lambda_function", "values": {"function_name": "front",
           "region": "us-east-1", "runtime": "python3.12", "handler": "app.front",
           "environment": [{}]}}]}},
         "configuration": {"root_module": {"resources": [
          {"address": "aws_lambda_function.front", "mode": "managed", "name": "front",
           "type": "aws_lambda_function", "expressions": {"environment": [
            {"variables": {"references": ["aws_sqs_queue.jobs"]}}]}}]}}}
        """
    )

    /// Opens one of some files, which share a new folder, and evaluates its variable `VALUE`.
    private static func openTemplate(_ name: String, among files: [String: [UInt8]]) throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: folder) }
        for (name, content) in files { try Data(content).write(to: folder.appending(path: name)) }
        let path = folder.appending(path: name).path
        let deployment =
            StackDeployment(service: "api", path: path, region: "us-east-1", parameters: [:])
        func readValue() throws -> String? {
            var template = try need(StackTemplate.open(deployment, tables: DeployedTables()).first)
            let variables = template.resources.compactMap {
                $0.value["Properties"]?["Environment"]?["Variables"]?["VALUE"]
            }
            return try template.text(of: try need(variables.first))
        }
        let value = try need(readValue())
        hold("the same files give the same value") { try readValue() == value }
    }
}
