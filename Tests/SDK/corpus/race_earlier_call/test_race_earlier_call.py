def test_renaming_keeps_the_phone(program, table):
    table.put_item(Item={"pk": "user#7", "nickname": "Ann", "phone": "555-0100"})
    program.set_phone(table, "user#7", "555-0199")
    program.rename(table, "user#7", "Annie")
    profile = table.get_item(Key={"pk": "user#7"}, ConsistentRead=True)["Item"]
    assert (profile["nickname"], profile["phone"]) == ("Annie", "555-0199")
