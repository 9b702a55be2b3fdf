def test_ids_increase(program, table):
    first = program.open_ticket(table, "The printer is offline")
    assert program.open_ticket(table, "The door is stuck") > first
