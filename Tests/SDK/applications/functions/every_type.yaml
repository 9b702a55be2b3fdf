# A resource of each type that Atoll runs, with only settings that it applies.
Transform: AWS::Serverless-2016-10-31
Globals:
  Function:
    Runtime: python3.12
    Handler: probe.handler
    CodeUri: code
    Environment:
      Variables: {TABLE: {Ref: Orders}}
  Api:
    BinaryMediaTypes: [image~1png]
Resources:
  Orders:
    Type: AWS::DynamoDB::Table
    Properties:
      BillingMode: PAY_PER_REQUEST
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      StreamSpecification: {StreamViewType: KEYS_ONLY}
  Jobs:
    Type: AWS::SQS::Queue
    Properties:
      QueueName: jobs.fifo
      FifoQueue: true
      ContentBasedDeduplication: true
      DeduplicationScope: queue
      FifoThroughputLimit: perQueue
      DelaySeconds: 1
      MaximumMessageSize: 2048
      MessageRetentionPeriod: 600
      ReceiveMessageWaitTimeSeconds: 1
      VisibilityTimeout: 60
      RedrivePolicy: '{"deadLetterTargetArn": "arn:aws:sqs:us-east-1:0:x.fifo"}'
  Failed: {Type: AWS::SQS::Queue}
  News:
    Type: AWS::SNS::Topic
    Properties:
      TopicName: news
      FifoTopic: false
      ContentBasedDeduplication: false
      Subscription: [{Protocol: sqs, Endpoint: {"Fn::GetAtt": Failed.Arn}}]
  Copy:
    Type: AWS::SNS::Subscription
    Properties:
      TopicArn: {Ref: News}
      Region: {Ref: AWS::Region}
      Protocol: lambda
      Endpoint: {"Fn::GetAtt": Plain.Arn}
      FilterPolicy: '{"kind": ["mail"]}'
      FilterPolicyScope: MessageAttributes
      RawMessageDelivery: false
  Bus: {Type: AWS::Events::EventBus, Properties: {Name: shop}}
  Rule:
    Type: AWS::Events::Rule
    Properties:
      EventBusName: {Ref: Bus}
      EventPattern: '{"source": ["shop"]}'
      State: ENABLED
      Targets:
        - Arn: {"Fn::GetAtt": Plain.Arn}
          InputTransformer: {InputTemplate: "1"}
  Nightly:
    Type: AWS::Scheduler::Schedule
    Properties:
      ScheduleExpression: rate(1 day)
      ScheduleExpressionTimezone: UTC
      State: ENABLED
      Target: {Arn: {"Fn::GetAtt": Plain.Arn}, Input: "{}"}
  Files: {Type: AWS::S3::Bucket, Properties: {BucketName: files}}
  Password:
    Type: AWS::SecretsManager::Secret
    Properties:
      Name: password
      GenerateSecretString: {PasswordLength: 8}
      ReplicaRegions: [{Region: eu-west-1}]
  Level: {Type: AWS::SSM::Parameter, Properties: {Name: level, Type: String, Value: low}}
  Words: {Type: AWS::Serverless::LayerVersion, Properties: {ContentUri: layer}}
  Tools: {Type: AWS::Lambda::LayerVersion, Properties: {Content: layer}}
  Front:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: front
      PackageType: Zip
      Runtime: python3.11
      Handler: probe.handler
      CodeUri: code
      Timeout: 10
      MemorySize: 256
      ReservedConcurrentExecutions: 10
      Layers: [{Ref: Words}, {Ref: Tools}]
      Environment:
        Variables: {LEVEL: "{{resolve:ssm:level}}"}
      Policies:
        - DynamoDBCrudPolicy: {TableName: {Ref: Orders}}
      FunctionUrlConfig: {AuthType: NONE}
      DeadLetterQueue: {TargetArn: {"Fn::GetAtt": Failed.Arn}}
      EventInvokeConfig:
        MaximumRetryAttempts: 1
        DestinationConfig:
          OnSuccess: {Destination: {Ref: News}}
      Events:
        Rest:
          Type: Api
          Properties: {Path: /a, Method: get, RestApiId: {Ref: Shop}, Auth: {Authorizer: NONE}}
        Http:
          Type: HttpApi
          Properties: {Path: /b, Method: get, ApiId: {Ref: Mobile}}
        Jobs:
          Type: SQS
          Properties:
            Queue: {"Fn::GetAtt": Jobs.Arn}
            ScalingConfig: {MaximumConcurrency: 2}
        Changes:
          Type: DynamoDB
          Properties:
            Stream: {"Fn::GetAtt": Orders.StreamArn}
            FilterCriteria: {Filters: [{Pattern: "{}"}]}
        News: {Type: SNS, Properties: {Topic: {Ref: News}}}
        Bus: {Type: EventBridgeRule, Properties: {Pattern: '{"source": ["shop"]}'}}
        Nightly: {Type: Schedule, Properties: {Schedule: rate(1 day)}}
  Shop:
    Type: AWS::Serverless::Api
    Properties:
      StageName: live
      BinaryMediaTypes: [image~1gif]
      Variables: {a: b}
  Mobile: {Type: AWS::Serverless::HttpApi, Properties: {StageName: live, StageVariables: {a: b}}}
  Plain:
    Type: AWS::Lambda::Function
    Properties:
      FunctionName: plain
      PackageType: Zip
      Runtime: python3.12
      Handler: probe.handler
      Code: code
      Timeout: 10
      MemorySize: 256
      ReservedConcurrentExecutions: 10
      Layers: []
      Environment:
        Variables: {LEVEL: high}
      Role: {"Fn::GetAtt": Worker.Arn}
      DeadLetterConfig: {TargetArn: {Ref: News}}
  Live: {Type: AWS::Lambda::Alias, Properties: {FunctionName: {Ref: Plain}}}
  First: {Type: AWS::Lambda::Version, Properties: {FunctionName: {Ref: Plain}}}
  Retries:
    Type: AWS::Lambda::EventInvokeConfig
    Properties:
      FunctionName: {Ref: Plain}
      MaximumRetryAttempts: 0
      MaximumEventAgeInSeconds: 60
      DestinationConfig:
        OnFailure: {Destination: {"Fn::GetAtt": Bus.Arn}}
  Mapping:
    Type: AWS::Lambda::EventSourceMapping
    Properties:
      FunctionName: {Ref: Plain}
      EventSourceArn: {"Fn::GetAtt": Orders.StreamArn}
      Enabled: true
      StartingPosition: LATEST
      BatchSize: 1
      BisectBatchOnFunctionError: true
      FunctionResponseTypes: [ReportBatchItemFailures]
      FilterCriteria: {Filters: []}
      MaximumBatchingWindowInSeconds: 1
      MaximumRecordAgeInSeconds: 60
      MaximumRetryAttempts: 1
      ParallelizationFactor: 1
      TumblingWindowInSeconds: 1
      DestinationConfig:
        OnFailure: {Destination: {"Fn::GetAtt": Failed.Arn}}
  Worker:
    Type: AWS::IAM::Role
    Properties:
      RoleName: worker
      ManagedPolicyArns: [{Ref: Shared}]
      Policies:
        - PolicyDocument:
            Statement: [{Effect: Allow, Action: "dynamodb:GetItem", Resource: "*"}]
  Shared:
    Type: AWS::IAM::ManagedPolicy
    Properties:
      ManagedPolicyName: shared
      Roles: []
      PolicyDocument: {Statement: []}
  Added:
    Type: AWS::IAM::Policy
    Properties: {Roles: [{Ref: Worker}], PolicyDocument: {Statement: []}}
  Own:
    Type: AWS::IAM::RolePolicy
    Properties: {RoleName: {Ref: Worker}, PolicyDocument: {Statement: []}}
  Rest: {Type: AWS::ApiGateway::RestApi, Properties: {BinaryMediaTypes: []}}
  Items:
    Type: AWS::ApiGateway::Resource
    Properties: {ParentId: {"Fn::GetAtt": Rest.RootResourceId}, PathPart: items}
  Get:
    Type: AWS::ApiGateway::Method
    Properties:
      RestApiId: {Ref: Rest}
      ResourceId: {Ref: Items}
      HttpMethod: GET
      AuthorizationType: NONE
      ApiKeyRequired: false
      Integration: {Type: AWS_PROXY, Uri: {Ref: Live}}
  Release:
    Type: AWS::ApiGateway::Deployment
    Properties: {RestApiId: {Ref: Rest}, StageName: test}
  Stage:
    Type: AWS::ApiGateway::Stage
    Properties: {RestApiId: {Ref: Rest}, StageName: live, Variables: {a: b}}
  Http: {Type: AWS::ApiGatewayV2::Api, Properties: {ProtocolType: HTTP}}
  Proxy:
    Type: AWS::ApiGatewayV2::Integration
    Properties:
      IntegrationType: AWS_PROXY
      IntegrationUri: {"Fn::GetAtt": Plain.Arn}
      PayloadFormatVersion: "2.0"
      TimeoutInMillis: 1000
  Route:
    Type: AWS::ApiGatewayV2::Route
    Properties:
      ApiId: {Ref: Http}
      RouteKey: GET /c
      AuthorizationType: NONE
      ApiKeyRequired: false
      Target: {"Fn::Sub": "integrations/${Proxy}"}
  HttpStage:
    Type: AWS::ApiGatewayV2::Stage
    Properties: {ApiId: {Ref: Http}, StageName: live, StageVariables: {a: b}}
