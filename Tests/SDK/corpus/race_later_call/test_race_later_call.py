import uuid


def test_an_edited_post_can_be_liked(program, table):
    post = f"post#{uuid.uuid4().hex}"
    table.put_item(Item={"pk": post, "title": "Draft", "likes": 0})
    program.edit(table, post, "Baking bread")
    program.like(table, post)
    item = table.get_item(Key={"pk": post}, ConsistentRead=True)["Item"]
    assert (item["title"], item["likes"]) == ("Baking bread", 1)
