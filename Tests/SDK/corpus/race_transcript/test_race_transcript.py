import uuid


def test_messages_keep_their_order(program, table):
    chat = f"chat#{uuid.uuid4()}"
    program.append(table, chat, "Hello")
    program.append(table, chat, "Where is my parcel?")
    item = table.get_item(Key={"pk": chat}, ConsistentRead=True)["Item"]
    assert [message["text"] for message in item["messages"]] == ["Hello", "Where is my parcel?"]
