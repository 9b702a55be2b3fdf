import uuid

from boto3.dynamodb.conditions import Key


def create(table, seller, total):
    invoices = table.query(KeyConditionExpression=Key("pk").eq(seller), ConsistentRead=True)
    number = max((invoice["number"] for invoice in invoices["Items"]), default=0) + 1
    # Bug: two invoices with different keys can get the same number.
    table.put_item(Item={"pk": seller, "sk": uuid.uuid4().hex, "number": number, "total": total})
    return number
