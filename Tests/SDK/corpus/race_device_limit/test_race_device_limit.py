import uuid


def test_the_third_device_is_rejected(program, sorted_table):
    account = str(uuid.uuid4())
    assert program.activate(sorted_table, account, limit=2)
    assert program.activate(sorted_table, account, limit=2)
    assert program.activate(sorted_table, account, limit=2) is None
