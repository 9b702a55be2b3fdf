def test_numbers_are_consecutive(program, sorted_table):
    assert program.create(sorted_table, "acme", 120) == 1
    assert program.create(sorted_table, "acme", 75) == 2
