/// The names of AWS services under `provides`, and the endpoint variables that they set.
///
/// An SDK derives the variable from a service's ID, such as `eventbridge`. A request shows only the
/// signing name, such as `events`, so that is the name in Atoll's messages.
public enum AWSServiceNames {
    /// Returns the endpoint variables of the services that have this name; empty if none has.
    public static func variables(for name: String) -> [String] {
        self.variablesByName[VariableText.endpointName(of: name)] ?? []
    }

    /// Returns a sentence for each name under `provides` that no SDK looks for.
    public static func describeUnknownNames(in services: [ServiceSettings]) -> [String] {
        services.flatMap { service in
            service.provides.filter { self.variables(for: $0).isEmpty }.map {
                "The service \(service.name) provides \($0), which is no AWS service that Atoll "
                    + "knows. It gets calls only from programs that read "
                    + "\(VariableText.endpointName(of: $0)). Use a name such as sqs or events."
            }
        }
    }

    private static let variablesByName: [String: [String]] = {
        var variables: [String: [String]] = [:]
        for service in AWSServiceNames.services.split(whereSeparator: \.isWhitespace) {
            let names = service.split(separator: ":").map {
                VariableText.endpointName(of: String($0))
            }
            for name in names { variables[name, default: []].append(names[0]) }
        }
        return variables
    }()

    /// Each service's ID, then its other names, from the models of botocore 1.44.5.
    ///
    /// The other names are the client's, the signing name, and the target of unsigned requests.
    private static let services = """
        accessanalyzer:access-analyzer account account-access account-access-runtime:account-access
        acm acm-pca agent-registry agent-registry-control:agent-registry aiops amp:aps amplify
        amplifybackend amplifyuibuilder api-gateway:apigateway apigatewaymanagementapi:execute-api
        apigatewayv2:apigateway app-mesh:appmesh appconfig appconfigdata:appconfig appfabric appflow
        appintegrations:app-integrations application-auto-scaling:application-autoscaling
        application-discovery-service:discovery application-insights:applicationinsights
        application-signals applicationcostprofiler:application-cost-profiler apprunner appstream
        appsync arc-region-switch arc-zonal-shift artifact athena auditmanager
        auto-scaling:autoscaling auto-scaling-plans:autoscaling-plans b2bi backup backup-gateway
        backupsearch:backup-search batch bcm-dashboards bcm-data-exports bcm-pricing-calculator
        bcm-recommended-actions bedrock bedrock-agent:bedrock bedrock-agent-runtime:bedrock
        bedrock-agentcore bedrock-agentcore-control:bedrock-agentcore
        bedrock-data-automation:bedrock bedrock-data-automation-runtime:bedrock
        bedrock-runtime:bedrock billing billingconductor braket budgets chatbot chime
        chime-sdk-identity:chime chime-sdk-media-pipelines:chime chime-sdk-meetings:chime
        chime-sdk-messaging:chime chime-sdk-voice:chime cleanrooms cleanroomsml:cleanrooms-ml cloud9
        cloudcontrol:cloudcontrolapi clouddirectory cloudformation cloudfront
        cloudfront-keyvaluestore cloudhsm cloudhsm-v2:cloudhsm:cloudhsmv2 cloudsearch
        cloudsearch-domain:cloudsearch:cloudsearchdomain cloudtrail cloudtrail-data
        cloudwatch:monitoring cloudwatch-logs:logs cloudwatchomni:cloudwatch codeartifact codebuild
        codecatalyst codecommit codeconnections codedeploy codeguru-reviewer codeguru-security
        codeguruprofiler:codeguru-profiler codepipeline codestar-connections codestar-notifications
        cognito-identity:AWSCognitoIdentityService
        cognito-identity-provider:AWSCognitoIdentityProviderService:cognito-idp cognito-sync
        comprehend comprehendmedical compute-optimizer compute-optimizer-automation:aco-automation
        config-service:config connect connect-contact-lens:connect
        connectcampaigns:connect-campaigns connectcampaignsv2:connect-campaigns connectcases:cases
        connecthealth:health-agent connectparticipant:execute-api connectscheduling:connect
        continuum controlcatalog controltower cost-and-usage-report-service:cur cost-explorer:ce
        cost-optimization-hub customer-profiles:profile data-pipeline:datapipeline
        database-migration-service:dms databrew dataexchange datasync datazone dax deadline
        detective device-farm:devicefarm devops-agent:aidevops devops-guru
        direct-connect:directconnect directory-service:ds directory-service-data:ds-data dlm
        docdb:rds docdb-elastic drs dsql ebs ec2 ec2-instance-connect ecr ecr-public ecs
        efs:elasticfilesystem eks eks-auth elastic-beanstalk:elasticbeanstalk
        elastic-load-balancing:elasticloadbalancing:elb
        elastic-load-balancing-v2:elasticloadbalancing:elbv2 elasticache elasticsearch-service:es
        elementalinference:elemental-inference emr:elasticmapreduce emr-containers emr-serverless
        endusermessaging:end-user-messaging entityresolution eventbridge:events eventbridgev2:events
        evs firehose fis fms forecast forecastquery:forecast frauddetector freetier fsx gamelift
        gameliftstreams geo-maps geo-places geo-routes glacier global-accelerator:globalaccelerator
        glue grafana greengrass greengrassv2:greengrass groundstation guardduty health healthlake
        iam iam-toolbox:iam identitystore imagebuilder importexport inspector inspector-scan
        inspector2 interconnect internetmonitor invoicing iot iot-data-plane:iot-data:iotdata
        iot-jobs-data-plane:iot-jobs-data iot-managed-integrations:iotmanagedintegrations
        iot-wireless:iotwireless iotdeviceadvisor iotfleetwise
        iotsecuretunneling:IoTSecuredTunneling iotsitewise iotthingsgraph iottwinmaker ivs
        ivs-realtime:ivs ivschat kafka kafkaconnect kendra kendra-ranking keyspaces:cassandra
        keyspacesstreams:cassandra kinesis kinesis-analytics:kinesisanalytics
        kinesis-analytics-v2:kinesisanalytics:kinesisanalyticsv2 kinesis-video:kinesisvideo
        kinesis-video-archived-media:kinesisvideo kinesis-video-media:kinesisvideo
        kinesis-video-signaling:kinesisvideo kinesis-video-webrtc-storage:kinesisvideo kms
        lakeformation lambda lambda-core:lambda lambda-microvms:lambda lambda-web:lambda
        launch-wizard:launchwizard lex-model-building-service:lex:lex-models
        lex-models-v2:lex:lexv2-models lex-runtime-service:lex:lex-runtime
        lex-runtime-v2:lex:lexv2-runtime license-manager license-manager-linux-subscriptions
        license-manager-user-subscriptions lightsail location:geo lookoutequipment m2
        machine-learning:machinelearning macie2 mailmanager:ses managedblockchain
        managedblockchain-query marketplace-agreement:aws-marketplace
        marketplace-catalog:aws-marketplace
        marketplace-commerce-analytics:marketplacecommerceanalytics
        marketplace-deployment:aws-marketplace marketplace-discovery:aws-marketplace
        marketplace-entitlement-service:aws-marketplace:marketplace-entitlement
        marketplace-metering:aws-marketplace:meteringmarketplace
        marketplace-reporting:aws-marketplace mediaconnect mediaconvert medialive mediapackage
        mediapackage-vod mediapackagev2 mediastore mediastore-data:mediastore mediatailor
        medical-imaging memorydb mgn migration-hub:mgh migration-hub-refactor-spaces:refactor-spaces
        migrationhub-config:mgh migrationhuborchestrator:migrationhub-orchestrator
        migrationhubstrategy:migrationhub-strategy mpa mq mturk:mturk-requester mwaa:airflow
        mwaa-serverless:airflow-serverless neptune:rds neptune-graph neptunedata:neptune-db
        network-firewall network-security-manager networkflowmonitor networkmanager networkmonitor
        notifications notificationscontacts:notifications-contacts nova-act oam observabilityadmin
        odb omics opensearch:es opensearchmemory:osm opensearchserverless:aoss organizations osis
        outposts partnercentral-account partnercentral-benefits partnercentral-channel
        partnercentral-revenue-measurement:partnercentral partnercentral-selling
        payment-cryptography payment-cryptography-data:payment-cryptography pca-connector-ad
        pca-connector-scep pcs personalize personalize-events:personalize
        personalize-runtime:personalize pi pinpoint:mobiletargeting pinpoint-email:ses
        pinpoint-sms-voice:sms-voice pinpoint-sms-voice-v2:sms-voice pipes polly pricing
        pricing-plan-manager:pricingplanmanager proton qapps qbusiness qconnect:wisdom quicksight
        ram rbin rds rds-data redshift redshift-data redshift-serverless rekognition repostspace
        resiliencehub resiliencehubv2:resiliencehub resource-explorer-2 resource-groups
        resource-groups-tagging-api:resourcegroupstaggingapi:tagging rolesanywhere route-53:route53
        route-53-domains:route53domains route53-recovery-cluster route53-recovery-control-config
        route53-recovery-readiness route53globalresolver route53profiles route53resolver rtbfabric
        rum s3 s3-control:s3:s3control s3files s3outposts:s3-outposts s3tables s3vectors sagemaker
        sagemaker-a2i-runtime:sagemaker sagemaker-edge:sagemaker
        sagemaker-featurestore-runtime:sagemaker sagemaker-geospatial
        sagemaker-inference-router-runtime:sagemaker sagemaker-metrics:sagemaker
        sagemaker-runtime:sagemaker sagemakerjobruntime:sagemaker
        sagemakertrainingsessionruntime:sagemaker savingsplans scheduler schemas
        secrets-manager:secretsmanager security-ir securityagent securityhub securitylake
        serverlessapplicationrepository:serverlessrepo service-catalog:servicecatalog
        service-catalog-appregistry:servicecatalog:servicecatalog-appregistry
        service-quotas:servicequotas servicediscovery ses sesv2:ses sfn:states:stepfunctions shield
        signer signer-data:signer signin simpledb:sdb simpledbv2:sdb snow-device-management snowball
        sns socialmessaging:social-messaging sqs ssm ssm-contacts ssm-guiconnect ssm-incidents
        ssm-quicksetup ssm-sap sso:awsssoportal sso-admin:sso sso-oidc:sso-oauth
        storage-gateway:storagegateway sts supplychain:scn support support-app:supportapp
        supportauthz sustainability swf synthetics taxsettings:tax textract timestream-influxdb
        timestream-query:timestream timestream-write:timestream transcribe transfer translate
        trustedadvisor uxc verifiedpermissions voice-id:voiceid vpc-lattice waf waf-regional wafv2
        wellarchitected wickr wisdom workdocs workmail workmailmessageflow workspaces
        workspaces-instances workspaces-thin-client:thinclient workspaces-web xray
        """
}
