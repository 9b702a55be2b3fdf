import secrets
import time


def test_a_session_lasts_until_the_logout(program, table):
    session = secrets.token_urlsafe(24)
    table.put_item(Item={"pk": session, "user": "ann", "expires": int(time.time()) + 600})
    assert program.authenticate(table, session) == "ann"
    program.log_out(table, session)
    assert program.authenticate(table, session) is None
