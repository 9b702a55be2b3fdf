from .bug import adjustment


def move(table, source, target, units):
    updates = [adjustment(source, -units), adjustment(target, units)]
    table.meta.client.transact_write_items(
        TransactItems=[{"Update": {"TableName": table.name, **update}} for update in updates]
    )
