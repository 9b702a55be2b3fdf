def test_a_new_user_is_on_the_free_tier(program, table):
    user = program.sign_up(table, "ann@example.com")
    assert table.get_item(Key={"pk": user}, ConsistentRead=True)["Item"]["tier"] == "free"
