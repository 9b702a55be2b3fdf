def test_a_subdomain_has_one_owner(program, table):
    token = program.claim(table, "bakery")
    assert program.claim(table, "bakery") is None
    assert table.get_item(Key={"pk": "bakery"}, ConsistentRead=True)["Item"]["token"] == token
