import uuid


def test_a_payment_is_credited_once(program, table):
    event = {"id": str(uuid.uuid4()), "account": "ann", "amount": 40}
    assert program.handle(table, event) == "credited"
    assert program.handle(table, event) == "duplicate"
    assert table.get_item(Key={"pk": "ann"}, ConsistentRead=True)["Item"]["balance"] == 40
