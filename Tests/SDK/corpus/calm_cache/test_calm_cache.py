def test_a_miss_fills_the_cache(program, table):
    assert program.forecast(table, "Oslo", lambda _: "snow") == "snow"
    assert program.forecast(table, "Oslo", fetch=None) == "snow"


def test_an_expired_entry_is_refilled(program, table):
    table.put_item(Item={"pk": "Oslo", "forecast": "sun", "expires": 0})
    assert program.forecast(table, "Oslo", lambda _: "snow") == "snow"
