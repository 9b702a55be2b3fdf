import AWSProtocols
import JSON
import Primitives

extension ServiceFailure {
    static func tokenInUse(_ token: String) -> ServiceFailure {
        .conflict("clientToken \(token) is not assigned to this resource.")
    }
}

/// The operations on templates.
extension FaultInjector {
    mutating func createTemplate(
        _ request: Members,
        at now: WallTime
    ) throws(ServiceFailure) -> JSONValue {
        let token = try request.required("clientToken", max: 1_024)
        var json = try Template(request.json).json
        if let made = self.templates.first(where: { $0.token == token }) {
            let isSame = Template.memberNames.allSatisfy { made.json[$0] == json[$0] }
            guard isSame else { throw .tokenInUse(token) }
            return ["experimentTemplate": made.json]
        }
        guard self.templates.count < Quotas.templatesMax else {
            throw .quota("experiment templates", Quotas.templatesMax)
        }
        json["tags"] = try request.tags()
        json["lastUpdateTime"] = .seconds(now)
        json["targetAccountConfigurationsCount"] = 0
        let record = self.record("EXT", "experiment-template", json, token: token, at: now)
        self.templates.append(record)
        return ["experimentTemplate": record.json]
    }

    func place(ofTemplate id: String) throws(ServiceFailure) -> Int {
        try Members.check(id, "id", max: 64)
        guard let index = self.templates.firstIndex(where: { $0.id == id }) else {
            throw .notFound("ExperimentTemplate not found.")
        }
        return index
    }

    func getTemplate(_ id: String) throws(ServiceFailure) -> JSONValue {
        ["experimentTemplate": self.templates[try self.place(ofTemplate: id)].json]
    }

    func listTemplates(_ call: ServiceCall) throws(ServiceFailure) -> JSONValue {
        let members = ["id", "arn", "description", "creationTime", "lastUpdateTime", "tags"]
        return try Page.of(self.templates.map { $0.item(members) }, as: "experimentTemplates", call)
    }

    /// A member that is given takes the place of the old one; experiments under way keep theirs.
    mutating func updateTemplate(
        _ id: String,
        _ request: Members,
        at now: WallTime
    ) throws(ServiceFailure) -> JSONValue {
        let index = try self.place(ofTemplate: id)
        var json = self.templates[index].json
        for name in Template.memberNames where name != "experimentOptions" {
            json[name] = request[name] ?? json[name]
        }
        if let mode = try request.object("experimentOptions")["emptyTargetResolutionMode"] {
            json["experimentOptions"]?["emptyTargetResolutionMode"] = mode
        }
        _ = try Template(json)
        json["lastUpdateTime"] = .seconds(now)
        self.templates[index].json = json
        self.revision += 1
        return ["experimentTemplate": json]
    }

    mutating func deleteTemplate(_ id: String) throws(ServiceFailure) -> JSONValue {
        let index = try self.place(ofTemplate: id)
        self.revision += 1
        return ["experimentTemplate": self.templates.remove(at: index).json]
    }
}
