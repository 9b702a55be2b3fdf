import uuid


def test_a_repeated_request_has_the_same_result(program, table):
    request = uuid.uuid4()
    assert program.store_receipt(table, request, [4, 9]) == 13
    assert program.store_receipt(table, request, [4, 9]) == 13


def test_an_expired_lease_is_taken_over(program, table):
    table.put_item(Item={"pk": "request#r1", "status": "running", "lease_end": 0})
    assert program.store_receipt(table, "r1", [4, 9]) == 13
