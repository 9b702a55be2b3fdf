def test_a_free_court_can_be_booked(program, sorted_table):
    assert program.book(sorted_table, "court#2", "monday-evening")
