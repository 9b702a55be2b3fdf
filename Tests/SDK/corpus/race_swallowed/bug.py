import logging

from boto3.dynamodb.conditions import Attr


def log_hours(table, project, hours):
    old = table.get_item(Key={"pk": project}, ConsistentRead=True)["Item"]
    new = {**old, "hours": old["hours"] + hours, "revision": old["revision"] + 1}
    try:
        # Bug: the condition detects a conflict, but the caller never learns that the write failed.
        table.put_item(Item=new, ConditionExpression=Attr("revision").eq(old["revision"]))
    except table.meta.client.exceptions.ConditionalCheckFailedException:
        logging.debug("%s was already updated", project)
