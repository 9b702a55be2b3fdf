def test_hours_are_added(program, table):
    table.put_item(Item={"pk": "website", "hours": 30, "revision": 4})
    program.log_hours(table, "website", 8)
    assert table.get_item(Key={"pk": "website"}, ConsistentRead=True)["Item"]["hours"] == 38
