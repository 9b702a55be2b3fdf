def test_stock_moves_between_warehouses(program, table):
    table.put_item(Item={"pk": "oslo", "stock": 50})
    table.put_item(Item={"pk": "bergen", "stock": 5})
    program.move(table, "oslo", "bergen", 20)
    items = table.scan(ConsistentRead=True)["Items"]
    assert {item["pk"]: item["stock"] for item in items} == {"oslo": 30, "bergen": 25}
