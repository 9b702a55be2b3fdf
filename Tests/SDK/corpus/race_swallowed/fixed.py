from boto3.dynamodb.conditions import Attr


class ConflictError(Exception):
    """The hours were not stored, and the caller must submit them again."""


def log_hours(table, project, hours):
    old = table.get_item(Key={"pk": project}, ConsistentRead=True)["Item"]
    new = {**old, "hours": old["hours"] + hours, "revision": old["revision"] + 1}
    try:
        table.put_item(Item=new, ConditionExpression=Attr("revision").eq(old["revision"]))
    except table.meta.client.exceptions.ConditionalCheckFailedException as error:
        raise ConflictError(project) from error
