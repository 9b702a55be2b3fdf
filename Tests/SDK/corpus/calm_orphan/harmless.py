import uuid


def upload(table, name, content):
    """A crash between the writes leaves only a blob that no file references."""
    blob, file = f"blob#{uuid.uuid4()}", f"file#{uuid.uuid4()}"
    table.put_item(Item={"pk": blob, "content": content})
    table.put_item(Item={"pk": file, "name": name, "blob": blob})
    return file


def download(table, file):
    blob = table.get_item(Key={"pk": file}, ConsistentRead=True)["Item"]["blob"]
    return table.get_item(Key={"pk": blob}, ConsistentRead=True)["Item"]["content"]
