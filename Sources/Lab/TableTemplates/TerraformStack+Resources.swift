import UserText
import YAML

/// The CloudFormation form of each type of Terraform resource.
extension TerraformStack {
    /// The attributes that only name another resource, besides those that end in `arn`.
    static let linkAttributes: Set = [
        "rest_api_id", "resource_id", "parent_id", "api_id", "uri", "integration_uri", "target",
        "function_name", "layers", "endpoint", "rule", "event_bus_name", "secret_id", "queue_url",
        "s3_key", "destination", "role",
    ]
    /// The resources that become properties of another.
    static let partTypes: Set = [
        "aws_api_gateway_integration", "aws_cloudwatch_event_target",
        "aws_sqs_queue_redrive_policy", "aws_secretsmanager_secret_version",
    ]
    /// The resources that references or the reader of tables account for.
    static let impliedTypes = Set(
        ["aws_lambda_alias", "aws_lambda_permission", "archive_file"] + Self.tablePartTypes.keys
    )

    /// The type and the attributes of each resource; see ``translateProperties(of:_:)``.
    static let translations: [String: (type: String, properties: [String])] = [
        "aws_dynamodb_table": ("AWS::DynamoDB::Table", []),
        "aws_lambda_function": (
            "AWS::Lambda::Function",
            [
                "runtime", "handler", "timeout", "memory_size", "package_type", "layers",
                "reserved_concurrent_executions", "Environment.Variables=environment.variables",
                "role",
                "DeadLetterConfig.TargetArn=dead_letter_config.target_arn",
            ]
        ),
        "aws_lambda_layer_version": ("AWS::Lambda::LayerVersion", []),
        "aws_lambda_function_url": (
            "AWS::Lambda::Url", ["TargetFunctionArn=function_name", "AuthType=authorization_type"]
        ),
        "aws_lambda_function_event_invoke_config": (
            "AWS::Lambda::EventInvokeConfig",
            [
                "function_name", "maximum_retry_attempts", "maximum_event_age_in_seconds",
                "DestinationConfig.OnFailure.Destination=destination_config.on_failure.destination",
                "DestinationConfig.OnSuccess.Destination=destination_config.on_success.destination",
            ]
        ),
        "aws_lambda_event_source_mapping": (
            "AWS::Lambda::EventSourceMapping",
            [
                "function_name", "event_source_arn", "enabled", "starting_position", "batch_size",
                "maximum_batching_window_in_seconds", "parallelization_factor",
                "maximum_retry_attempts", "maximum_record_age_in_seconds",
                "tumbling_window_in_seconds", "bisect_batch_on_function_error",
                "function_response_types",
                "ScalingConfig.MaximumConcurrency=scaling_config.maximum_concurrency",
                "DestinationConfig.OnFailure.Destination="
                    + "destination_config.on_failure.destination_arn",
            ]
        ),
        "aws_api_gateway_rest_api": ("AWS::ApiGateway::RestApi", ["binary_media_types"]),
        "aws_api_gateway_resource": (
            "AWS::ApiGateway::Resource", ["rest_api_id", "parent_id", "path_part"]
        ),
        "aws_api_gateway_method": (
            "AWS::ApiGateway::Method",
            [
                "rest_api_id", "resource_id", "http_method", "AuthorizationType=authorization",
                "api_key_required", "request_validator_id",
            ]
        ),
        "aws_api_gateway_deployment": (
            "AWS::ApiGateway::Deployment", ["rest_api_id", "stage_name"]
        ),
        "aws_api_gateway_stage": (
            "AWS::ApiGateway::Stage", ["rest_api_id", "stage_name", "variables"]
        ),
        "aws_apigatewayv2_api": (
            "AWS::ApiGatewayV2::Api", ["protocol_type", "target", "route_key"]
        ),
        "aws_apigatewayv2_integration": (
            "AWS::ApiGatewayV2::Integration",
            [
                "api_id", "integration_type", "integration_uri", "payload_format_version",
                "TimeoutInMillis=timeout_milliseconds",
            ]
        ),
        "aws_apigatewayv2_route": (
            "AWS::ApiGatewayV2::Route",
            [
                "api_id", "route_key", "target", "authorization_type", "authorization_scopes",
                "api_key_required",
            ]
        ),
        "aws_apigatewayv2_deployment": ("AWS::ApiGatewayV2::Deployment", []),
        "aws_apigatewayv2_stage": (
            "AWS::ApiGatewayV2::Stage", ["api_id", "StageName=name", "stage_variables"]
        ),
        "aws_sqs_queue": (
            "AWS::SQS::Queue",
            [
                "fifo_queue", "content_based_deduplication", "delay_seconds",
                "VisibilityTimeout=visibility_timeout_seconds",
                "MessageRetentionPeriod=message_retention_seconds",
                "MaximumMessageSize=max_message_size", "deduplication_scope",
                "ReceiveMessageWaitTimeSeconds=receive_wait_time_seconds", "fifo_throughput_limit",
            ]
        ),
        "aws_sqs_queue_policy": ("AWS::SQS::QueuePolicy", []),
        "aws_sns_topic": ("AWS::SNS::Topic", ["fifo_topic", "content_based_deduplication"]),
        "aws_sns_topic_subscription": (
            "AWS::SNS::Subscription",
            [
                "topic_arn", "protocol", "endpoint", "raw_message_delivery", "filter_policy",
                "filter_policy_scope",
            ]
        ),
        "aws_s3_bucket": ("AWS::S3::Bucket", []),
        "aws_cloudwatch_event_bus": ("AWS::Events::EventBus", []),
        "aws_cloudwatch_event_rule": (
            "AWS::Events::Rule",
            ["event_bus_name", "event_pattern", "schedule_expression", "state"]
        ),
        "aws_scheduler_schedule": (
            "AWS::Scheduler::Schedule",
            [
                "schedule_expression", "schedule_expression_timezone", "state", "start_date",
                "end_date", "Target.Arn=target.arn", "Target.Input=target.input",
                "Target.SqsParameters.MessageGroupId=target.sqs_parameters.message_group_id",
            ]
        ),
        "aws_secretsmanager_secret": ("AWS::SecretsManager::Secret", []),
        "aws_ssm_parameter": ("AWS::SSM::Parameter", ["type", "Value=insecure_value", "value"]),
        "aws_iam_role": ("AWS::IAM::Role", ["managed_policy_arns"]),
        "aws_iam_policy": ("AWS::IAM::ManagedPolicy", []),
        "aws_iam_role_policy": ("AWS::IAM::RolePolicy", ["RoleName=role"]),
        // CloudFormation has no resource that attaches an existing policy.
        "aws_iam_policy_attachment": ("aws_iam_policy_attachment", ["roles", "policy_arn"]),
        "aws_iam_role_policy_attachment": (
            "aws_iam_policy_attachment", ["RoleName=role", "policy_arn"]
        ),
    ]

    private static let unknownReason = "it is known only after apply"

    /// The property with a resource's name, if it is not `Name`.
    private static let nameProperties = [
        "aws_dynamodb_table": "TableName", "aws_lambda_function": "FunctionName",
        "aws_sqs_queue": "QueueName", "aws_sns_topic": "TopicName", "aws_s3_bucket": "BucketName",
        "aws_iam_role": "RoleName", "aws_iam_policy": "ManagedPolicyName",
    ]

    /// Adds the properties that are not one attribute under another name.
    mutating func addSpecialProperties(of resource: Resource, to properties: inout [String: Value])
    {
        properties[Self.nameProperties[resource.type] ?? "Name"] =
            self.resolver.name(of: resource).map(Value.text)
        switch resource.type {
        case "aws_lambda_function": self.completeFunction(resource, &properties)
        case "aws_lambda_layer_version": properties["Content"] = self.findCode(of: resource)
        case "aws_lambda_event_source_mapping": self.completeMapping(resource, &properties)
        case "aws_api_gateway_rest_api", "aws_apigatewayv2_api":
            properties["Body"] = self.knownDocument("body", of: resource)
        case "aws_api_gateway_method":
            let keys = ["rest_api_id", "resource_id", "http_method"]
            let own = keys.map { self.value($0, of: resource)?.text }
            let parts = self.takeParts("aws_api_gateway_integration", keys) { $0 == own }
            let attributes = ["type", "uri", "TimeoutInMillis=timeout_milliseconds"]
            properties["Integration"] =
                self.translateParts(parts, as: "integration", attributes).first.map(Value.map)
        case "aws_apigatewayv2_route":
            guard let target = properties["Target"]?.text else { return }
            let id = String(target.trimmingPrefix("integrations/"))
            properties["Target"] = .text("integrations/" + self.resolver.localize(id, isLink: true))
        case "aws_sqs_queue":
            let url = self.resolver.makeReference(resource.id)
            let part = self.takeParts("aws_sqs_queue_redrive_policy", ["queue_url"]) { $0 == [url] }
            self.resolver.markTranslated(["redrive_policy"], of: resource)
            properties["RedrivePolicy"] =
                self.knownDocument("redrive_policy", of: part.first ?? resource)
        case "aws_iam_role": self.completeRole(resource, &properties)
        case "aws_iam_policy", "aws_iam_role_policy":
            properties["PolicyDocument"] = self.value("policy", of: resource).map(self.parse)
        case "aws_cloudwatch_event_rule": self.completeRule(resource, &properties)
        case "aws_secretsmanager_secret":
            let ids = ["id", "name"].map {
                self.resolver.attribute($0, of: resource, isLink: true).text
            }
            let parts = self.takeParts("aws_secretsmanager_secret_version", ["secret_id"]) {
                ids.contains($0[0])
            }
            properties["SecretString"] =
                self.translateParts(parts, as: "version", ["secret_string"]).first?["SecretString"]
        default: break
        }
    }

    /// Returns the parts whose attributes `keys` name one owner, and records that they are merged.
    private mutating func takeParts(
        _ type: String,
        _ keys: [String],
        where isOwned: ([String?]) -> Bool
    )
        -> [Resource]
    {
        // A secret's replica needs the version in the secret's own region.
        let isShared = type == "aws_secretsmanager_secret_version"
        let candidates =
            isShared ? self.resolver.file.others.filter { $0.type == type } : self.local[type] ?? []
        if self.owners[type] == nil {
            let owners = candidates.map { part in keys.map { self.value($0, of: part)?.text } }
            self.owners[type] = owners
        }
        let parts = zip(candidates, self.owners[type] ?? []).filter { isOwned($1) }.map(\.0)
        self.merged.formUnion(parts.map(\.id))
        return parts
    }

    /// Translates the attributes of parts, and keeps their other attributes under a name.
    private mutating func translateParts(_ parts: [Resource], as name: String, _ rules: [String])
        -> [[String: Value]]
    {
        let translated = parts.map { self.translateProperties(of: $0, rules) }
        for part in parts {
            let rest = part.values.makeMapping(entries: self.findUntranslatedAttributes(of: part))
            self.attributesOfParts.append(YAMLEntry(key: name, line: rest.line, value: rest))
        }
        return translated
    }

    /// Returns a parsed attribute; one that is unknown is listed as not applied.
    private mutating func knownDocument(_ attribute: String, of resource: Resource) -> Value? {
        guard let document = self.value(attribute, of: resource).map(self.parse) else { return nil }
        if case .map = document { return document }
        self.reject(attribute, of: resource, because: Self.unknownReason)
        return nil
    }

    private mutating func completeFunction(
        _ function: Resource,
        _ properties: inout [String: Value]
    ) {
        properties["Code"] = self.findCode(of: function)
        let reserved = "ReservedConcurrentExecutions"
        if properties[reserved]?.text == "-1" { properties[reserved] = nil }
        guard let block = function.values["environment"]?.elements.first, block["variables"] == nil
        else { return }
        if case .map(let environment) = properties["Environment"],
            case .map = environment["Variables"]
        {
            return
        }
        let key = function.id + ".environment.variables"
        properties["Environment"] = .map(["Variables": .text(self.resolver.makeReference(key))])
        self.unknownValues[key] =
            "the plan omits all variables of \(function.id), because one is known only after "
            + "apply. Keep the plan beside its .tf files, or use the state, or list the variables "
            + "under env and add --parameter \(TextEscaper.quoteForShell(key + "=env"))"
    }

    /// Returns the archive of a function or a layer, or its source if the archive is not written.
    private func findCode(of resource: Resource) -> Value {
        let file = self.resolver.file
        var path = self.value("filename", of: resource)?.text
        if path == nil, let key = self.value("s3_key", of: resource)?.text {
            let objects = file.others.filter {
                ["aws_s3_object", "aws_s3_bucket_object"].contains($0.type)
                    && self.value("key", of: $0)?.text == key
            }
            let sources = Set(objects.map { self.value("source", of: $0)?.text })
            if sources.count == 1 { path = sources.first ?? nil }
        }
        guard let path else { return .map([:]) }
        let archive = (file.dataSources + file.others).first {
            $0.type == "archive_file" && $0.values["output_path"]?.text == path
        }
        let source =
            archive?.values.nonEmptyMember("source_dir")
            ?? archive?.values.nonEmptyMember("source_file")
        return .text(self.resolver.sources.exists(path) ? path : source?.text ?? path)
    }

    private mutating func completeMapping(_ mapping: Resource, _ properties: inout [String: Value])
    {
        // A state has 0 for each setting that its kind of source lacks.
        for key in ["ParallelizationFactor", "MaximumRecordAgeInSeconds"]
        where properties[key]?.text == "0" { properties[key] = nil }
        self.resolver.markTranslated(["filter_criteria"], of: mapping)
        let filters = mapping.values["filter_criteria"]?.elements.first?["filter"]?.elements ?? []
        let patterns = filters.compactMap { $0.nonEmptyMember("pattern")?.text }
        guard patterns.count == filters.count else {
            return self.reject("filter_criteria", of: mapping, because: Self.unknownReason)
        }
        guard !patterns.isEmpty else { return }
        properties["FilterCriteria"] =
            .map(["Filters": .list(patterns.map { .map(["Pattern": .text($0)]) })])
    }

    private mutating func completeRule(_ rule: Resource, _ properties: inout [String: Value]) {
        func busName(_ text: String?) -> Substring { text?.split(separator: "/").last ?? "default" }
        if rule.values["is_enabled"]?.text == "false" { properties["State"] = .text("DISABLED") }
        let (name, bus) = (properties["Name"]?.text, busName(properties["EventBusName"]?.text))
        let targets = self.takeParts("aws_cloudwatch_event_target", ["rule", "event_bus_name"]) {
            $0[0] == name && busName($0[1]) == bus
        }
        let attributes = [
            "arn", "input", "DeadLetterConfig.Arn=dead_letter_config.arn",
            "input_path", "SqsParameters.MessageGroupId=sqs_target.message_group_id",
            "InputTransformer.InputPathsMap=input_transformer.input_paths",
            "InputTransformer.InputTemplate=input_transformer.input_template",
        ]
        properties["Targets"] =
            .list(self.translateParts(targets, as: "target", attributes).map(Value.map))
    }
}
