def test_a_donation_is_added(program, table):
    table.put_item(Item={"pk": "new-roof", "raised": 200, "version": 1})
    assert program.donate(table, "new-roof", 25) == 225
