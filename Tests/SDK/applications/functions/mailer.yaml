Transform: AWS::Serverless-2016-10-31
Parameters:
  Mails: {Type: String}
Globals:
  Function:
    Runtime: python3.11
    CodeUri: code/
    Environment: {Variables: {TABLE: !Ref Orders, MAILS: !Ref Mails}}
Resources:
  Orders:
    Type: AWS::DynamoDB::Table
    Properties:
      BillingMode: PAY_PER_REQUEST
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
  Api:
    Type: AWS::Serverless::Function
    Properties:
      Handler: mailer.serve
      Policies: AmazonDynamoDBFullAccess
      Events:
        Orders: {Type: Api, Properties: {Path: "/orders/{key+}", Method: any}}
  Mail:
    Type: AWS::Serverless::Function
    Properties:
      Handler: mailer.mail
      Policies: AmazonDynamoDBFullAccess
      Events:
        Changes:
          Type: DynamoDB
          Properties: {Stream: !GetAtt Orders.StreamArn, StartingPosition: LATEST}
