public import AWSProtocols

/// Maps a call's HTTP method and path to a FIS operation.
public struct FISRoute: Sendable {
    enum Operation: String {
        case createTemplate = "CreateExperimentTemplate"
        case listTemplates = "ListExperimentTemplates"
        case getTemplate = "GetExperimentTemplate"
        case updateTemplate = "UpdateExperimentTemplate"
        case deleteTemplate = "DeleteExperimentTemplate"
        case startExperiment = "StartExperiment"
        case listExperiments = "ListExperiments"
        case getExperiment = "GetExperiment"
        case stopExperiment = "StopExperiment"
        case resolvedTargets = "ListExperimentResolvedTargets"
        case getLever = "GetSafetyLever"
        case updateLever = "UpdateSafetyLeverState"
        case listTags = "ListTagsForResource"
        case tag = "TagResource"
        case untag = "UntagResource"
        case listActions = "ListActions"
        case getAction = "GetAction"
        case listResourceTypes = "ListTargetResourceTypes"
        case getResourceType = "GetTargetResourceType"
    }

    private static let operations: [String: Operation] = [
        "POST experimentTemplates": .createTemplate,
        "GET experimentTemplates": .listTemplates,
        "GET experimentTemplates/*": .getTemplate,
        "PATCH experimentTemplates/*": .updateTemplate,
        "DELETE experimentTemplates/*": .deleteTemplate,
        "POST experiments": .startExperiment,
        "GET experiments": .listExperiments,
        "GET experiments/*": .getExperiment,
        "DELETE experiments/*": .stopExperiment,
        "GET experiments/*/resolvedTargets": .resolvedTargets,
        "GET safetyLevers/*": .getLever,
        "PATCH safetyLevers/*/state": .updateLever,
        "GET tags/*": .listTags,
        "POST tags/*": .tag,
        "DELETE tags/*": .untag,
        "GET actions": .listActions,
        "GET actions/*": .getAction,
        "GET targetResourceTypes": .listResourceTypes,
        "GET targetResourceTypes/*": .getResourceType,
    ]

    let operation: Operation?
    /// The resource ID in the path, or an empty string.
    let id: String

    public init(_ call: AWSServiceRequest) {
        var path = call.segments
        // Some SDKs do not escape the slash in an ARN.
        if path.first == "tags", path.count > 2 {
            path = ["tags", path.dropFirst().joined(separator: "/")]
        }
        self.id = path.count > 1 ? path[1] : ""
        if path.count > 1 { path[1] = "*" }
        self.operation = Self.operations[call.method + " " + path.joined(separator: "/")]
    }

    /// The operation's name in the service model and IAM, or nil if it is unsupported.
    public var name: String? { self.operation?.rawValue }
}
