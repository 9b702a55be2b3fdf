Transform: AWS::Serverless-2016-10-31
Parameters:
  Stage: {Type: String, Default: dev}
  Role: {Type: String, Default: standby}
  Secret: {Type: "AWS::SSM::Parameter::Value<String>", Default: /shop/secret}
Globals:
  Function:
    Runtime: python3.11
    CodeUri: code/
    Timeout: 30
    Environment:
      Variables: {TABLE: !Ref Orders, ROLE: !Ref Role, LEVEL: global}
  Api:
    BinaryMediaTypes: [image~1png]
Resources:
  Orders:
    Type: AWS::Serverless::SimpleTable
    Properties: {TableName: !Sub "${Stage}-orders"}
  Shared:
    Type: AWS::Serverless::LayerVersion
    Properties: {ContentUri: layer/}
  Queue: {Type: AWS::SQS::Queue}
  Topic: {Type: AWS::SNS::Topic}
  Bucket: {Type: AWS::S3::Bucket}
  Checkout: {Type: AWS::Serverless::StateMachine}
  Python:
    Type: AWS::Serverless::Function
    Properties:
      Handler: probe.handler
      Layers: [!Ref Shared]
      Environment:
        Variables:
          LEVEL: own
          HOME_REGION: !Ref AWS::Region
          SECRET: !Ref Secret
          QUEUE: !Ref Queue
          TOPIC: !Ref Topic
          BUCKET: !Ref Bucket
      Events:
        Item: {Type: Api, Properties: {Path: "/v1/items/{id}", Method: any}}
        New: {Type: Api, Properties: {Path: /v1/items/new, Method: get}}
        Rest: {Type: Api, Properties: {Path: "/v1/{rest+}", Method: any, Auth: {Authorizer: Users}}}
        Http: {Type: HttpApi, Properties: {Path: "/v2/{id}", Method: any}}
        Hasty: {Type: HttpApi, Properties: {Path: /hasty, Method: get, TimeoutInMillis: 50}}
        Work: {Type: SQS, Properties: {Queue: !GetAtt Queue.Arn, Enabled: false}}
  Short:
    Type: AWS::Serverless::Function
    Properties:
      Handler: probe.handler
      Timeout: 1
      ReservedConcurrentExecutions: 1
      Events:
        Rest: {Type: Api, Properties: {Path: /short, Method: get}}
  Node:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: nodejs20.x
      Handler: probe.handler
      Policies: AmazonDynamoDBReadOnlyAccess
      Layers: [!Ref Shared]
      Events:
        Rest: {Type: Api, Properties: {Path: /node, Method: any}}
  Module:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: nodejs20.x
      Handler: module.handler
      Events:
        Http: {Type: HttpApi, Properties: {Path: /module, Method: get}}
  Custom:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: provided.al2023
      Handler: unused
      Events:
        Http: {Type: HttpApi, Properties: {Path: /custom, Method: get}}
