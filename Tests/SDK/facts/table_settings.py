"""What the service answers about what hangs on a table: time to live, tags, policies, replicas."""
import json

from facts.fact import ANY, COUNTED, INVALID, answered, refused
from facts.tables import NOT_FOUND, table

TABLES = {"plain": table(""), "expiring": table(""), "tagged": table(""), "retagged": table(""),
          "expired": table(""), "enabled": table(""),
          "shared": table(""), "unshared": table(""), "renamed": table(""),
          "revised": table(""), "streamed": table("", StreamSpecification={
              "StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})}


def expires(name, attribute, enabled=True):
    return {"TableName": name, "TimeToLiveSpecification": {
        "Enabled": enabled, "AttributeName": attribute}}


def tags(arn, **pairs):
    return {"ResourceArn": arn, "Tags": [{"Key": k, "Value": v} for k, v in pairs.items()]}


def policy(name, sid="Own"):
    """A request that attaches a policy to a table."""
    return {"ResourceArn": f"@@{name}", "Policy": json.dumps({
        "Version": "2012-10-17", "Statement": [{
            "Sid": sid, "Effect": "Allow", "Action": "dynamodb:DescribeTable",
            "Principal": {"AWS": "arn:aws:iam::000000000000:root"}, "Resource": f"@@{name}"}]})}


OTHER_TIME = "TimeToLive is active on a different AttributeName: current AttributeName is until"
ABSENT_STREAM = "@@plain/stream/2000-01-01T00:00:00.000"
NO_STREAM = f"Requested resource not found: ResourceArn: {ABSENT_STREAM} not found"

FACTS = [
    # Time to live.
    answered("a new table's items live on", "DescribeTimeToLive", {"TableName": "@plain"},
             {"TimeToLiveDescription": {"TimeToLiveStatus": "DISABLED"}}),
    refused("a table that is not there has no time to live", "DescribeTimeToLive",
            {"TableName": "absent"}, NOT_FOUND.format("absent"),
            error="ResourceNotFoundException"),
    refused("the time to live needs an attribute with a name", "UpdateTimeToLive",
            expires("@plain", ""),
            COUNTED + "Value '' at 'timeToLiveSpecification.attributeName' failed to satisfy "
            "constraint: Member must have length greater than or equal to 1"),
    answered("a time to live is answered as it was set", "UpdateTimeToLive",
             expires("@expiring", "until"),
             {"TimeToLiveSpecification": {"Enabled": True, "AttributeName": "until"}}),
    answered("a time to live is enabled for the next request", "DescribeTimeToLive",
             {"TableName": "@enabled"},
             {"TimeToLiveDescription": {"TimeToLiveStatus": "ENABLED", "AttributeName": "until"}},
             before=[("UpdateTimeToLive", expires("@enabled", "until"))]),
    refused("the time to live stays with its attribute", "UpdateTimeToLive",
            expires("@renamed", "after"),
            OTHER_TIME, answer={"message": OTHER_TIME},
            before=[("UpdateTimeToLive", expires("@renamed", "until"))]),
    refused("the time to live's attribute has 255 characters at most", "UpdateTimeToLive",
            expires("@plain", "a" * 256),
            COUNTED + f"Value '{'a' * 256}' at 'timeToLiveSpecification.attributeName' failed to "
            "satisfy constraint: Member must have length less than or equal to 255"),
    refused("the time to live is not changed at once again", "UpdateTimeToLive",
            expires("@expired", "until", enabled=False),
            "Time to live has been modified multiple times within a fixed interval",
            before=[("UpdateTimeToLive", expires("@expired", "until"))]),

    # Tags.
    refused("a table takes 50 tags at most", "TagResource",
            tags("@@plain", **{f"k{n}": "v" for n in range(51)}),
            "Number of Tags exceed the current limit for the provided ResourceArn"),
    refused("tags of the service's own are not set", "TagResource",
            tags("@@plain", **{"aws:owner": "lab", "stage": "test"}),
            "Tag Key cannot be prefixed with aws:, Key: aws:owner"),
    refused("a stream that is not there takes no tags", "TagResource",
            tags(ABSENT_STREAM, k="v"), NO_STREAM, error="ResourceNotFoundException"),
    refused("a stream that is not there has no tags", "ListTagsOfResource",
            {"ResourceArn": ABSENT_STREAM}, NO_STREAM, error="ResourceNotFoundException"),
    answered("a stream has tags of its own", "ListTagsOfResource",
             lambda answers: {"ResourceArn": answers[0]["Table"]["LatestStreamArn"]},
             {"Tags": [{"Key": "of", "Value": "stream"}]},
             before=[("DescribeTable", {"TableName": "@streamed"}),
                     ("TagResource", tags("@@streamed", of="table")),
                     ("TagResource", lambda answers: tags(
                         answers[0]["Table"]["LatestStreamArn"], of="stream"))]),
    answered("a table's tags are not its stream's", "ListTagsOfResource",
             {"ResourceArn": "@@streamed"}, {"Tags": [{"Key": "of", "Value": "table"}]},
             before=[("TagResource", tags("@@streamed", of="table"))]),
    answered("a tag that is there gets the new value", "ListTagsOfResource",
             {"ResourceArn": "@@retagged"}, {"Tags": tags("", env="two")["Tags"]},
             before=[("TagResource", tags("@@retagged", env="one")),
                     ("TagResource", tags("@@retagged", env="two")),
                     ("UntagResource", {"ResourceArn": "@@retagged", "TagKeys": ["absent"]})]),

    # Policies.
    refused("a new table has no policy", "GetResourcePolicy", {"ResourceArn": "@@plain"},
            "Resource-based policy not found for the provided ResourceArn: @@plain",
            error="PolicyNotFoundException"),
    refused("a table that is not there has no policy", "GetResourcePolicy",
            {"ResourceArn": "@@plain-absent"}, NOT_FOUND.format("@plain-absent"),
            error="ResourceNotFoundException"),
    *(refused(f"the policy of {what}", "GetResourcePolicy", {"ResourceArn": arn},
              INVALID + problem + arn)
      for what, arn, problem in (
          ("no arn", "not-a-valid-arn", "ARNs must start with 'arn:': "),
          ("another service's arn", "arn:aws:iam::000000000000:role/other",
           "Invalid resource Arn: "))),
    refused("a revision of a policy that is not there is not deleted", "DeleteResourcePolicy",
            {"ResourceArn": "@@plain", "ExpectedRevisionId": "other"},
            "Resource-based policy not found for the provided ResourceArn: Requested update for "
            "policy with revision id other, but table @plain has no associated policy.",
            error="PolicyNotFoundException"),
    answered("a policy that is not there is deleted", "DeleteResourcePolicy",
             {"ResourceArn": "@@plain"}),
    answered("a deleted policy is told by its revision", "DeleteResourcePolicy",
             {"ResourceArn": "@@unshared"}, {"RevisionId": ANY},
             before=[("PutResourcePolicy", policy("unshared"))]),
    refused("a policy of another revision is not replaced", "PutResourcePolicy",
            {**policy("shared"), "ExpectedRevisionId": "other"}, None,
            error="PolicyNotFoundException", before=[("PutResourcePolicy", policy("shared"))]),
    refused("a policy has 20480 bytes at most", "PutResourcePolicy", policy("plain", "x" * 20480),
            INVALID + "Maximum policy size of 20480 bytes exceeded"),

    answered("a policy is told with its revision", "GetResourcePolicy",
             {"ResourceArn": "@@revised"}, {"Policy": ANY, "RevisionId": ANY},
             before=[("PutResourcePolicy", policy("revised")),
                     ("PutResourcePolicy", lambda answers: {
                         **policy("revised", "Next"),
                         "ExpectedRevisionId": answers[0]["RevisionId"]})]),

    # What is off, and limits.
    answered("a table feeds no kinesis stream at first", "DescribeKinesisStreamingDestination",
             {"TableName": "@plain"},
             {"TableName": "@plain", "KinesisDataStreamDestinations": []}),
    refused("a kinesis stream that a table does not feed is not disabled",
            "DisableKinesisStreamingDestination",
            {"TableName": "@plain", "StreamArn": "arn:aws:kinesis:us-east-1:000000000000:stream/s"},
            "Table is not in a valid state to enable Kinesis Streaming Destination: "
            "KinesisStreamingDestination must be ACTIVE to perform DISABLE operation."),
    refused("a table that is not there feeds no kinesis stream",
            "DescribeKinesisStreamingDestination", {"TableName": "absent"},
            NOT_FOUND.format("absent"), error="ResourceNotFoundException"),
    answered("contributor insights are off at first", "DescribeContributorInsights",
             {"TableName": "@plain"}, {"ContributorInsightsStatus": "DISABLED"}),
    refused("a table that is not there has no contributor insights", "DescribeContributorInsights",
            {"TableName": "absent"}, NOT_FOUND.format("absent"),
            error="ResourceNotFoundException"),
    refused("a table of one region has no scaling of replicas", "DescribeTableReplicaAutoScaling",
            {"TableName": "@plain"}, "Global table with name: '@plain' does not exist.",
            error="ResourceNotFoundException"),
    answered("the account has limits", "DescribeLimits", {},
             {"AccountMaxReadCapacityUnits": ANY, "AccountMaxWriteCapacityUnits": ANY,
              "TableMaxReadCapacityUnits": ANY, "TableMaxWriteCapacityUnits": ANY}),
    answered("an endpoint has an address and a time", "DescribeEndpoints", {},
             {"Endpoints": [{"Address": ANY, "CachePeriodInMinutes": ANY}]}),
    refused("a global table of 2017 that is not there has no description", "DescribeGlobalTable",
            {"GlobalTableName": "@plain"},
            "Global table not found: Global table with name: '@plain' does not exist.",
            error="GlobalTableNotFoundException"),
    answered("there are no global tables of 2017", "ListGlobalTables", {}, {"GlobalTables": []}),
    refused("no global table of 2017 is made", "CreateGlobalTable",
            {"GlobalTableName": "@plain", "ReplicationGroup": [{"RegionName": "us-east-1"}]},
            INVALID + "DynamoDB global tables version 2017.11.29 is not supported. We recommend "
            "using DynamoDB global tables version 2019.11.21, instead of version 2017.11.29 "
            "(Legacy)."),
    refused("no global table of 2017 gets a region", "UpdateGlobalTable",
            {"GlobalTableName": "@plain", "ReplicaUpdates": [
                {"Create": {"RegionName": "eu-west-1"}}]},
            INVALID + "DynamoDB global tables version 2017.11.29 is not supported. We recommend "
            "using DynamoDB global tables version 2019.11.21, instead of version 2017.11.29 "
            "(Legacy)."),
    refused("no global table of 2017 loses a region", "UpdateGlobalTable",
            {"GlobalTableName": "@plain", "ReplicaUpdates": [
                {"Delete": {"RegionName": "us-east-1"}}]},
            "Global table not found: Global table with name: '@plain' does not exist.",
            error="GlobalTableNotFoundException"),
    *(refused(f"a global table of 2017 that is not there is unknown to {operation}", operation,
              {"GlobalTableName": "@plain", **more},
              "Global table with name: '@plain' does not exist.",
              error="GlobalTableNotFoundException")
      for operation, more in (
          ("DescribeGlobalTableSettings", {}),
          ("UpdateGlobalTableSettings", {"GlobalTableGlobalSecondaryIndexSettingsUpdate": [
              {"IndexName": "absent", "ProvisionedWriteCapacityUnits": 5}]}))),
    answered("continuous backups are always on", "DescribeContinuousBackups",
             {"TableName": "@plain"},
             {"ContinuousBackupsDescription": {"ContinuousBackupsStatus": "ENABLED"}}),
    refused("a table that is not there has no backups", "DescribeContinuousBackups",
            {"TableName": "absent"}, "Table not found: absent", error="TableNotFoundException"),
]
