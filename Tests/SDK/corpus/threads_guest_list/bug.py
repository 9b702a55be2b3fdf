def join(table, party, guest):
    item = table.get_item(Key={"pk": party}, ConsistentRead=True)["Item"]
    item["guests"].add(guest)
    # Bug: the put removes a guest who joined after the read.
    table.put_item(Item=item)
