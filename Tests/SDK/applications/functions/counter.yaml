Transform: AWS::Serverless-2016-10-31
Parameters:
  Consumer: {Type: String}
Conditions:
  Consumes: !Or [!Equals [!Ref Consumer, all], !Equals [!Ref Consumer, !Ref AWS::Region]]
Globals:
  Function:
    Runtime: python3.11
    CodeUri: code/
    Environment: {Variables: {TABLE: !Ref Orders}}
Resources:
  Orders:
    Type: AWS::DynamoDB::Table
    Properties:
      BillingMode: PAY_PER_REQUEST
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
  Order:
    Type: AWS::Serverless::Function
    Properties:
      Handler: counter.order
      Policies: AmazonDynamoDBFullAccess
      Events:
        Put: {Type: Api, Properties: {Path: "/orders/{id}", Method: post}}
        Health: {Type: Api, Properties: {Path: /health, Method: get}}
  Count:
    Type: AWS::Serverless::Function
    Condition: Consumes
    Properties:
      Handler: counter.count
      Policies: AmazonDynamoDBFullAccess
      Timeout: 30
      Events:
        Changes:
          Type: DynamoDB
          Properties:
            Stream: !GetAtt Orders.StreamArn
            StartingPosition: LATEST
            BatchSize: 3
            MaximumRetryAttempts: 0
            FilterCriteria:
              Filters: [{Pattern: '{"dynamodb": {"Keys": {"id": {"S": [{"prefix": "order-"}]}}}}'}]
