def test_a_product_is_added(program, table):
    table.put_item(Item={"pk": "cart#ann", "contents": '{"milk": 2}'})
    assert program.add(table, "cart#ann", "tea") == {"milk": 2, "tea": 1}
