def test_the_best_score_is_kept(program, table):
    for score in (40, 90, 70):
        program.record(table, "ann", score)
    assert table.get_item(Key={"pk": "ann"}, ConsistentRead=True)["Item"]["best"] == 90
