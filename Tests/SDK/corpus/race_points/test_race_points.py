def test_points_are_added(program, table):
    table.put_item(Item={"pk": "ann", "points": 10})
    assert program.award(table, "ann", 3) == 13
