import threading


def test_two_guests_join_at_once(program, table):
    table.put_item(Item={"pk": "picnic", "guests": {"ann"}})
    threads = [
        threading.Thread(target=program.join, args=(table, "picnic", guest))
        for guest in ("bob", "eve")
    ]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    item = table.get_item(Key={"pk": "picnic"}, ConsistentRead=True)["Item"]
    assert item["guests"] == {"ann", "bob", "eve"}
