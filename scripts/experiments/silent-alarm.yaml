# Replication stops for a minute, and the alarm on ReplicationLatency stays OK.
#
# Source: the DynamoDB Developer Guide on metrics (latency covers only writes that have arrived),
# and the CloudWatch User Guide on missing data.
# Learn: while replication is stopped, the metric has no data. An ordinary alarm fires only after
# the heal, when the backlog arrives. Set TreatMissingData: breaching, and write a heartbeat item so
# that an idle table does not raise the alarm.
title: Replication stops, but its alarm does not fire
regions: [us-east-1, eu-west-1]
load: {us-east-1: 20/s, reads: 0%}
alarms:
  - AlarmName: ordinary
    Region: us-east-1
    Namespace: AWS/DynamoDB
    MetricName: ReplicationLatency
    Dimensions: [{Name: TableName, Value: orders}, {Name: ReceivingRegion, Value: eu-west-1}]
    Statistic: Average
    Period: 10
    EvaluationPeriods: 1
    ComparisonOperator: GreaterThanThreshold
    Threshold: 3000
  - AlarmName: watchful
    Region: us-east-1
    Namespace: AWS/DynamoDB
    MetricName: ReplicationLatency
    Dimensions: [{Name: TableName, Value: orders}, {Name: ReceivingRegion, Value: eu-west-1}]
    Statistic: Average
    Period: 10
    EvaluationPeriods: 1
    ComparisonOperator: GreaterThanThreshold
    Threshold: 3000
    TreatMissingData: breaching
steps:
  - {at: 15s, fault: pause-replication us-east-1 eu-west-1 --for 60s}
expect:
  - lag max > 55s
  - alarm ordinary = 0
  - alarm watchful > 20s
  - lost = 0
