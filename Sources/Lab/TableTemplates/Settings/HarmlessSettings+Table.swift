/// The contents of ``HarmlessSettings``, as YAML that a test compares with AWS's schemas.
///
/// A key names one or more types. Each entry is a path of properties, in which `*` stands for the
/// rest of a name. `PATH=VALUE` is harmless only with that value, which is what Atoll does anyway.
/// Names in lower case are Terraform's attributes, including those that a state computes.
let harmlessSettingsTable = """
    # Labels, and instructions for the deployment.
    all: [Description, Tags, PropagateTags, Type, Condition, DependsOn, Metadata, DeletionPolicy,
      UpdateReplacePolicy, UpdatePolicy, CreationPolicy, id, arn, region, name, name_prefix,
      description, tags, tags_all, timeouts, skip_destroy, created_date]

    # A function's logs, traces, keys, releases and hardware. Its first process is always warm.
    AWS::Lambda::Function AWS::Serverless::Function: [Architectures, CodeSigningConfigArn,
      EphemeralStorage, KmsKeyArn, LoggingConfig, RecursiveLoop, RuntimeManagementConfig,
      SnapStart.ApplyOn=None]
    AWS::Lambda::Function: [TracingConfig, architectures, code_sha256, code_signing_config_arn,
      ephemeral_storage, filename, function_name, invoke_arn, kms_key_arn, last_modified,
      logging_config, publish, qualified_*, replace*, response_streaming_invoke_arn, s3_*,
      signing_*, snap_start.apply_on=None, snap_start.optimization_status, source_*,
      tracing_config, version]
    AWS::Serverless::Function: [AssumeRolePolicyDocument, AutoPublish*, DeploymentPreference,
      ProvisionedConcurrencyConfig, RolePath, SourceKMSKeyArn, Tracing, Version*,
      FunctionUrlConfig.Cors, FunctionUrlConfig.InvokeMode=BUFFERED, DeadLetterQueue.Type,
      EventInvokeConfig.DestinationConfig.*.Type, Events.*.Description, Events.*.Name,
      Events.*.OmitName, Events.*.RuleName, Events.*.GroupName, Events.*.Target, Events.*.RoleArn,
      Events.*.PermissionsBoundary, Events.*.KmsKeyArn, Events.*.MetricsConfig,
      Events.*.RequestParameters,
      Events.*.FlexibleTimeWindow.Mode=OFF, Events.*.ResponseTransferMode=BUFFERED,
      Events.*.SqsSubscription.QueueUrl, Events.*.SqsSubscription.QueuePolicyLogicalId,
      Events.*.DestinationConfig.OnFailure.Type, Events.*.RouteSettings.DetailedMetricsEnabled]
    AWS::Lambda::LayerVersion AWS::Serverless::LayerVersion: [Compatible*, LayerName, LicenseInfo]
    AWS::Lambda::LayerVersion: [code_sha256, compatible_*, filename, layer_*, license_info, s3_*,
      signing_*, source_*, version]
    AWS::Serverless::LayerVersion: [PublishLambdaVersion, RetentionPolicy]
    AWS::Lambda::Alias: [FunctionVersion, Name, ProvisionedConcurrencyConfig]
    AWS::Lambda::Version: [CodeSha256, ProvisionedConcurrencyConfig, RuntimePolicy]
    AWS::Lambda::EventInvokeConfig: [Qualifier, qualifier]
    AWS::Lambda::EventSourceMapping: [KmsKeyArn, LoggingConfig, MetricsConfig, function_arn,
      kms_key_arn, last_*, metrics_config, state*, uuid,
      # A state has these settings of streams for a queue too.
      BisectBatchOnFunctionError=false, MaximumRetryAttempts=0, TumblingWindowInSeconds=0]
    AWS::Lambda::Url: [Cors, InvokeMode=BUFFERED, Qualifier, cors, function_arn, function_url,
      invoke_mode=BUFFERED, qualifier, url_id]

    # An API's address, logs and documentation, and CORS, which only browsers enforce. Models and
    # the settings of an authorizer matter only on a route that uses them, which is reported.
    AWS::ApiGateway::RestApi AWS::ApiGatewayV2::Api AWS::Serverless::Api AWS::Serverless::HttpApi:
      [DisableExecuteApiEndpoint, FailOnWarnings, Name]
    AWS::ApiGateway::RestApi AWS::Serverless::Api: [ApiKeySourceType, EndpointConfiguration,
      MinimumCompressionSize, Mode, SecurityPolicy]
    AWS::ApiGateway::RestApi: [Version, api_key_source, disable_execute_api_endpoint,
      endpoint_configuration, execution_arn, fail_on_warnings, minimum_compression_size,
      put_rest_api_mode, root_resource_id]
    AWS::ApiGatewayV2::Api: [ApiKeySelectionExpression, CorsConfiguration, CredentialsArn,
      IpAddressType, RouteSelectionExpression, Version, api_endpoint, api_key_selection_expression,
      cors_configuration, credentials_arn, disable_execute_api_endpoint, execution_arn,
      fail_on_warnings, ip_address_type, route_selection_expression, version]
    AWS::Serverless::Api AWS::Serverless::HttpApi: [Domain, Auth.Authorizers]
    AWS::Serverless::Api: [AlwaysDeploy, Auth.Add*, Auth.InvokeRole, Cors, MergeDefinitions, Models,
      GatewayResponses.*.ResponseParameters, GatewayResponses.*.ResponseTemplates, OpenApiVersion]
    AWS::Serverless::HttpApi: [Auth.EnableIamAuthorizer, CorsConfiguration]
    AWS::ApiGateway::Stage AWS::Serverless::Api: [AccessLogSetting, CacheClusterEnabled=false,
      MethodSettings.CachingEnabled=false, MethodSettings.DataTraceEnabled,
      MethodSettings.HttpMethod, MethodSettings.LoggingLevel, MethodSettings.MetricsEnabled,
      MethodSettings.ResourcePath, TracingEnabled]
    AWS::ApiGateway::Stage: [ClientCertificateId, DeploymentId, DocumentationVersion,
      access_log_settings, client_certificate_id, deployment_id, documentation_version,
      execution_arn, invoke_url, xray_tracing_enabled]
    AWS::ApiGateway::Deployment: [RestApiId, StageDescription.AccessLogSetting,
      StageDescription.DataTraceEnabled, StageDescription.Description,
      StageDescription.LoggingLevel, StageDescription.MetricsEnabled, StageDescription.Tags,
      StageDescription.TracingEnabled, execution_arn, invoke_url, stage_description, triggers]
    AWS::ApiGatewayV2::Deployment: [ApiId, api_id, auto_deployed, triggers]
    AWS::ApiGatewayV2::Stage AWS::Serverless::HttpApi: [AccessLogSettings,
      DefaultRouteSettings.DataTraceEnabled, DefaultRouteSettings.DetailedMetricsEnabled,
      DefaultRouteSettings.LoggingLevel]
    AWS::ApiGatewayV2::Stage: [AutoDeploy, ClientCertificateId, DeploymentId, access_log_settings,
      auto_deploy, default_route_settings.data_trace_enabled, deployment_id, execution_arn,
      default_route_settings.detailed_metrics_enabled, default_route_settings.logging_level,
      invoke_url]
    AWS::ApiGateway::Resource: [RestApiId, path]
    # A proxy integration ignores the settings that map requests and responses.
    AWS::ApiGateway::Method AWS::ApiGatewayV2::Route: [AuthorizationScopes, AuthorizerId,
      OperationName, RequestModels, RequestParameters, authorization_scopes, authorizer_id,
      operation_name, request_models, request_parameter*]
    AWS::ApiGateway::Method: [MethodResponses, Integration.CacheKeyParameters,
      Integration.CacheNamespace, Integration.ConnectionType=INTERNET, Integration.ContentHandling,
      Integration.Credentials, Integration.IntegrationHttpMethod, Integration.IntegrationResponses,
      Integration.PassthroughBehavior, Integration.RequestTemplates,
      Integration.ResponseTransferMode=BUFFERED, integration.cache_*, integration.content_handling,
      integration.connection_type=INTERNET, integration.credentials, integration.id,
      integration.integration_http_method, integration.passthrough_behavior, integration.region,
      integration.request_templates, integration.response_transfer_mode=BUFFERED]
    AWS::ApiGatewayV2::Integration: [ApiId, ConnectionType=INTERNET, CredentialsArn,
      IntegrationMethod, PassthroughBehavior, connection_type=INTERNET, credentials_arn,
      integration_method, passthrough_behavior]
    OpenAPI: [x-amazon-apigateway-api-key-source, x-amazon-apigateway-cors,
      x-amazon-apigateway-documentation, x-amazon-apigateway-endpoint-configuration,
      x-amazon-apigateway-gateway-responses.*.response*, x-amazon-apigateway-importexport-version,
      x-amazon-apigateway-minimum-compression-size, x-amazon-apigateway-request-validators,
      x-amazon-apigateway-tag-value, x-amazon-apigateway-integration.cache*,
      x-amazon-apigateway-integration.connectionType=INTERNET,
      x-amazon-apigateway-integration.contentHandling, x-amazon-apigateway-integration.credentials,
      x-amazon-apigateway-integration.httpMethod, x-amazon-apigateway-integration.responses,
      x-amazon-apigateway-integration.passthroughBehavior,
      x-amazon-apigateway-integration.requestTemplates]

    # Encryption, logs, storage classes, and the permissions of services other than DynamoDB.
    AWS::SQS::Queue: [Kms*, RedriveAllowPolicy, SqsManagedSseEnabled, kms_*, policy,
      redrive_allow_policy, sqs_managed_sse_enabled, url]
    AWS::SNS::Topic: [DeliveryStatusLogging, DisplayName, FifoThroughputScope=Topic, KmsMasterKeyId,
      SignatureVersion, TracingConfig, application_*, display_name, fifo_throughput_scope=Topic,
      firehose_*, http_*, kms_master_key_id, lambda_*, owner, policy, signature_version, sqs_*,
      tracing_config]
    AWS::SNS::Subscription: [confirmation_*, endpoint_auto_confirms, owner_id, pending_confirmation]
    AWS::Events::EventBus: [KmsKeyIdentifier, LogConfig, Policy, kms_key_identifier, log_config]
    AWS::Events::Rule: [Name, RoleArn, Targets.Id, Targets.RoleArn, force_destroy, is_enabled,
      role_arn, target.force_destroy, target.id, target.region, target.role_arn, target.target_id]
    AWS::Scheduler::Schedule: [FlexibleTimeWindow.Mode=OFF, GroupName, KmsKeyArn, Name,
      Target.RoleArn, action_after_completion, flexible_time_window.mode=OFF, group_name,
      kms_key_arn, target.role_arn, target.retry_policy.maximum_event_age_in_seconds=86400,
      target.retry_policy.maximum_retry_attempts=185]
    AWS::S3::Bucket: [AccelerateConfiguration, AccessControl, AnalyticsConfigurations,
      BucketEncryption, CorsConfiguration, IntelligentTieringConfigurations,
      InventoryConfigurations, LifecycleConfiguration, LoggingConfiguration, MetricsConfigurations,
      OwnershipControls, PublicAccessBlockConfiguration, WebsiteConfiguration, acl, bucket*,
      cors_rule, force_destroy, grant, hosted_zone_id, lifecycle_rule, logging, policy,
      request_payer, server_side_encryption_configuration, website*]
    AWS::SecretsManager::Secret: [GenerateSecretString.RequireEachIncludedType, KmsKeyId,
      ReplicaRegions.KmsKeyId, force_overwrite_replica_secret, kms_key_id, policy,
      recovery_window_in_days, replica, version.arn, version.id, version.region,
      version.secret_arn, version.version_*]
    AWS::SSM::Parameter: [AllowedPattern, DataType, Tier, allowed_pattern, data_type, key_id,
      overwrite, tier, version]

    # The names of policies, and who else may use a role.
    AWS::IAM::Role: [AssumeRolePolicyDocument, MaxSessionDuration, Path, Policies.PolicyName,
      assume_role_policy, create_date, force_detach_policies, max_session_duration, path, unique_id]
    AWS::IAM::ManagedPolicy AWS::IAM::Policy: [Groups, Users]
    AWS::IAM::Policy AWS::IAM::RolePolicy: [PolicyName]
    AWS::IAM::ManagedPolicy: [Path, attachment_count, path, policy_id]
    aws_iam_policy_attachment: [groups, users]

    # These count only where the reader of tables could not apply them. The reader of functions
    # reports a table's policy.
    AWS::DynamoDB::Table: [ContributorInsightsSpecification, KMSMasterKeyId,
      KinesisStreamSpecification, OnDemandThroughput, PointInTimeRecoverySpecification,
      ReplicaStreamSpecification, ResourcePolicy, SSESpecification, stream_arn, stream_label]

    # The same kinds in the framework's own words, and plugins that only build, deploy or emulate.
    serverless.yml: [app, build, configValidationMode, console, deprecationNotificationMode,
      disabledDeprecations, licenseKey, org, outputs, variablesResolutionMode,
      package.exclude*, package.include, package.patterns,
      provider.apiName, provider.architecture, provider.deployment*, provider.disableRollback,
      provider.endpointType, provider.eventBridge, provider.kmsKeyArn,
      provider.lambdaHashingVersion, provider.log*, provider.notificationArns, provider.profile,
      provider.rollbackConfiguration, provider.runtimeManagement, provider.stack*, provider.tags,
      provider.tracing, provider.versionFunctions, provider.cfnRole, provider.iam.deploymentRole,
      provider.iam.role.name, provider.iam.role.path, provider.iam.role.tags,
      provider.apiGateway.description, provider.apiGateway.disableDefaultEndpoint,
      provider.apiGateway.metrics, provider.apiGateway.minimumCompressionSize,
      provider.apiGateway.shouldStartNameWithService, provider.httpApi.cors,
      provider.httpApi.disableDefaultEndpoint, provider.httpApi.metrics, provider.httpApi.name,
      provider.httpApi.shouldStartNameWithService, provider.httpApi.useProviderTags,
      functions.*.architecture, functions.*.dependsOn, functions.*.disableLogs,
      functions.*.ephemeralStorageSize, functions.*.iamRoleStatementsName, functions.*.kmsKeyArn,
      functions.*.log*, functions.*.provisionedConcurrency, functions.*.runtimeManagement,
      functions.*.tags, functions.*.tracing, functions.*.versionFunction,
      http.cors, http.documentation, http.operationId, url.cors,
      plugins.serverless-offline*, plugins.serverless-dynamodb*, plugins.serverless-localstack,
      plugins.serverless-create-global-dynamodb-table*, plugins.serverless-iam-roles-per-function,
      plugins.serverless-bundle, plugins.serverless-esbuild, plugins.serverless-webpack,
      plugins.serverless-plugin-typescript, plugins.serverless-python-requirements,
      plugins.serverless-domain-manager, plugins.serverless-prune-plugin,
      plugins.serverless-plugin-log-retention, plugins.serverless-plugin-tracing]

    # Resources that only observe, name or permit what runs, or that the reader of tables applies.
    # The experiment's router stands for DNS.
    resources: [AWS::ApiGateway::Account, AWS::ApiGateway::ApiKey, AWS::ApiGateway::Authorizer,
      AWS::ApiGateway::BasePathMapping*, AWS::ApiGateway::Documentation*,
      AWS::ApiGateway::DomainName*, AWS::ApiGateway::Model, AWS::ApiGateway::RequestValidator,
      AWS::ApiGatewayV2::ApiMapping, AWS::ApiGatewayV2::Authorizer, AWS::ApiGatewayV2::DomainName,
      AWS::ApplicationInsights::*, AWS::Backup::*, AWS::CDK::Metadata, AWS::CloudWatch::*,
      AWS::CodeDeploy::*, AWS::Events::EventBusPolicy, AWS::FIS::*, AWS::IAM::*, AWS::KMS::*,
      AWS::Lambda::LayerVersionPermission, AWS::Lambda::Permission, AWS::Logs::LogGroup,
      AWS::Logs::MetricFilter, AWS::Route53::*, AWS::S3::BucketPolicy, AWS::SNS::Topic*,
      AWS::SQS::Queue*, Custom::DynamoDBReplica, Custom::LogRetention, Custom::S3AutoDeleteObjects,
      aws_api_gateway_account, aws_api_gateway_authorizer, aws_api_gateway_base_path_mapping,
      aws_api_gateway_domain_name, aws_api_gateway_integration_response,
      aws_api_gateway_method_response, aws_api_gateway_model, aws_api_gateway_request_validator,
      aws_apigatewayv2_api_mapping, aws_apigatewayv2_authorizer, aws_apigatewayv2_domain_name,
      aws_acm_*, aws_backup_*, aws_cloudwatch_composite_alarm, aws_cloudwatch_dashboard,
      aws_cloudwatch_log_group, aws_cloudwatch_metric_alarm, aws_dynamodb_contributor_insights,
      aws_fis_*, aws_iam_group*, aws_iam_user*, aws_kms_*, aws_route53_*,
      aws_lambda_provisioned_concurrency_config, aws_s3_bucket_acl, aws_s3_bucket_object,
      aws_s3_bucket_ownership_controls, aws_s3_bucket_policy, aws_s3_bucket_public_access_block,
      aws_s3_bucket_server_side_encryption_configuration, aws_s3_object, aws_sns_topic_policy]
    """
