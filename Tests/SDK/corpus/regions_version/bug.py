from boto3.dynamodb.conditions import Attr


def donate(table, campaign, amount):
    for _ in range(5):
        old = table.get_item(Key={"pk": campaign}, ConsistentRead=True)["Item"]
        new = {**old, "raised": old["raised"] + amount, "version": old["version"] + 1}
        try:
            # Bug: the condition passes in both regions, and replication keeps only one donation.
            table.put_item(Item=new, ConditionExpression=Attr("version").eq(old["version"]))
        except table.meta.client.exceptions.ConditionalCheckFailedException:
            continue
        return new["raised"]
    raise TimeoutError(f"too many concurrent updates of {campaign}")
