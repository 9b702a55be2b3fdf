import pytest


@pytest.fixture(autouse=True)
def soup(program):
    program.Recipe.create_table(wait=True)
    program.Recipe("soup", stars=3, votes=1).save()
    yield
    program.Recipe.delete_table()


def test_a_vote_changes_the_average(program):
    assert program.rate("soup", 5) == 4
