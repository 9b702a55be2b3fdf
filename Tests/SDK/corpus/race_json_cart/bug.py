import json


def add(table, cart, product):
    item = table.get_item(Key={"pk": cart}, ConsistentRead=True)["Item"]
    contents = json.loads(item["contents"])
    contents[product] = contents.get(product, 0) + 1
    # Bug: the JSON string omits products that were added after the read.
    table.put_item(Item={"pk": cart, "contents": json.dumps(contents)})
    return contents
