def test_a_card_cannot_be_overdrawn(program, table):
    card = program.issue(table, 5000)
    assert program.spend(table, card, 3500)
    assert not program.spend(table, card, 2000)
