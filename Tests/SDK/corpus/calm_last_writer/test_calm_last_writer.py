def test_the_latest_presence_is_kept(program, table):
    program.set_presence(table, "ann", "busy")
    program.set_presence(table, "ann", "away")
    assert table.get_item(Key={"pk": "ann"}, ConsistentRead=True)["Item"]["presence"] == "away"
