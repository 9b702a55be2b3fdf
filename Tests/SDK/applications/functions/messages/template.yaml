Transform: AWS::Serverless-2016-10-31
Globals:
  Function: {Runtime: python3.12, Handler: consumers.consume, CodeUri: ., Timeout: 60}
Resources:
  Failed: {Type: AWS::SQS::Queue}
  FailedEvents: {Type: AWS::SQS::Queue}
  Jobs:
    Type: AWS::SQS::Queue
    Properties:
      VisibilityTimeout: 3600
      RedrivePolicy: {deadLetterTargetArn: !GetAtt Failed.Arn, maxReceiveCount: 2}
  Steps:
    Type: AWS::SQS::Queue
    Properties: {FifoQueue: true, ContentBasedDeduplication: true, VisibilityTimeout: 3600}
  Copies:
    Type: AWS::SQS::Queue
    Properties: {VisibilityTimeout: 3600}
  News:
    Type: AWS::SNS::Topic
  Turns: {Type: AWS::SNS::Topic, Properties: {FifoTopic: true, ContentBasedDeduplication: true}}
  Turn:
    Type: AWS::SNS::Subscription
    Properties:
      {TopicArn: !Ref Turns, Protocol: sqs, Endpoint: !GetAtt Steps.Arn, RawMessageDelivery: true}
  Copy:
    Type: AWS::SNS::Subscription
    Properties:
      {TopicArn: !Ref News, Protocol: sqs, Endpoint: !GetAtt Copies.Arn, RawMessageDelivery: true}
  Rule:
    Type: AWS::Events::Rule
    Properties:
      EventPattern: {source: [copied]}
      Targets:
        - {Id: copies, Arn: !GetAtt Copies.Arn}
        - {Id: text, Arn: !GetAtt Jobs.Arn, InputPath: $.detail.is}
  Work:
    Type: AWS::Serverless::Function
    Properties:
      Events:
        Jobs:
          Type: SQS
          Properties:
            Queue: !GetAtt Jobs.Arn
            BatchSize: 12
            MaximumBatchingWindowInSeconds: 300
            FunctionResponseTypes: [ReportBatchItemFailures]
            FilterCriteria: {Filters: [{Pattern: '{"body": {"size": [{"numeric": [">", 0]}]}}'}]}
  Ordered: {Type: AWS::Serverless::Function}
  Mapping:
    Type: AWS::Lambda::EventSourceMapping
    Properties:
      FunctionName: !Ref Ordered
      EventSourceArn: !GetAtt Steps.Arn
      FunctionResponseTypes: [ReportBatchItemFailures]
  Copied:
    Type: AWS::Serverless::Function
    Properties:
      Events:
        Copies:
          Type: SQS
          Properties: {Queue: !GetAtt Copies.Arn, FunctionResponseTypes: [ReportBatchItemFailures]}
  Notify:
    Type: AWS::Serverless::Function
    Properties:
      DeadLetterQueue: {Type: SQS, TargetArn: !GetAtt FailedEvents.Arn}
      EventInvokeConfig: {MaximumRetryAttempts: 1}
      Events:
        News: {Type: SNS, Properties: {Topic: !Ref News, FilterPolicy: {kind: [mail]}}}
  React:
    Type: AWS::Serverless::Function
    Properties:
      Events:
        Bus: {Type: EventBridgeRule, Properties: {Pattern: {source: [shop], detail: {size: [1]}}}}
        Never: {Type: Schedule, Properties: {Schedule: rate(1 day)}}
  Shaped:
    Type: AWS::Serverless::Function
    Properties:
      Events:
        Bus:
          Type: EventBridgeRule
          Properties:
            Pattern: {source: [copied]}
            InputTransformer:
              InputPathsMap: {is: $.detail.is, size: $.detail.size}
              InputTemplate: '{"is": <is>, "text": "<size> <is>"}'
  Unbuilt:
    Type: AWS::Serverless::Function
    Properties:
      CodeUri: nowhere
      Events:
        News: {Type: SNS, Properties: {Topic: !Ref News}}
  Broken:
    Type: AWS::Serverless::Function
    Properties:
      Handler: absent.main
      Events:
        News: {Type: SNS, Properties: {Topic: !Ref News}}
