import time

from boto3.dynamodb.conditions import Attr

LEASE_SECONDS = 60


class InProgressError(Exception):
    """The caller must retry. After a crash, a retry succeeds once the lease expires."""


def store_receipt(table, request, prices):
    key, now = {"pk": f"request#{request}"}, int(time.time())
    try:
        table.put_item(
            Item={**key, "status": "running", "lease_end": now + LEASE_SECONDS},
            ConditionExpression=Attr("pk").not_exists() | Attr("lease_end").lt(now),
        )
    except table.meta.client.exceptions.ConditionalCheckFailedException as error:
        record = table.get_item(Key=key, ConsistentRead=True)["Item"]
        if record["status"] != "done":
            raise InProgressError(request) from error
        return record["result"]
    total = sum(prices)
    table.put_item(Item={"pk": f"receipt#{request}", "prices": prices, "total": total})
    table.put_item(Item={**key, "status": "done", "result": total})
    return total
