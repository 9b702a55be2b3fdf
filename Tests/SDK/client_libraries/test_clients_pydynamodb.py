"""PyDynamoDB: tables made by SQL, items by PartiQL, batches, transactions, and SQLAlchemy on top.

Nothing is set in the code; the endpoint, the region and the keys come from the environment.
"""
import datetime
import warnings

import pytest
import sqlalchemy as sql
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column

from conftest import Cluster, regions_text, wait_until

with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
    from pydynamodb import connect
    from pydynamodb.cursor import DictCursor
    from pydynamodb.error import OperationalError

# The library calls its parser by old names.
pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")
US, EU = "us-east-1", "eu-west-1"
NO_TABLE = "Requested resource not found"
NO_KEY = "Where clause does not contain a mandatory equality on all key attributes"


@pytest.fixture(scope="module", autouse=True)
def cluster():
    """Its leaders answer every read: the library's ConsistentRead is a 1, which boto3 refuses."""
    cluster = Cluster(text=regions_text(US, EU, nodes=3, eventual_reads="leader"))
    with pytest.MonkeyPatch.context() as patch:
        for name, value in cluster.client_environment().items():
            patch.setenv(name, value)
        yield cluster
    cluster.close()


@pytest.fixture
def connection():
    with connect() as connection:
        yield connection


@pytest.fixture
def cursor(connection):
    return connection.cursor()


def active(cursor, table):
    """Waits for a table that was just made or changed."""
    wait_until(lambda: cursor.get_table_metadata(table)["TableStatus"] == "ACTIVE")
    return cursor.get_table_metadata(table)


@pytest.fixture(scope="module")
def islands(cluster):
    """Forty islands of the north and ten of the south, written in batches."""
    with connect() as connection, connection.cursor() as cursor:
        cursor.execute("""
            CREATE TABLE islands (
                sea string PARTITION KEY,
                name string SORT KEY,
                kind string,
                area numeric,
                INDEX by_kind GLOBAL (kind PARTITION KEY, area SORT KEY)
                    Projection.ProjectionType ALL,
                INDEX by_area LOCAL (sea PARTITION KEY, area SORT KEY)
                    Projection.ProjectionType INCLUDE
                    Projection.NonKeyAttributes (kind)
            )
            BillingMode PAY_PER_REQUEST
            Tags (team:islands)""")
        active(cursor, "islands")
        rows = [
            ["north" if n < 40 else "south", f"{n:02}", "reef" if n % 2 else "atoll", 100 - n,
             {"fish", "crabs"} if n % 10 == 0 else {"fish"}]
            for n in range(50)
        ]
        for batch in (rows[:25], rows[25:]):
            cursor.executemany("""INSERT INTO islands VALUE {
                'sea': ?, 'name': ?, 'kind': ?, 'area': ?, 'animals': ?}""", batch)
            assert cursor.errors == []
        cursor.execute("""
            UPDATE islands SET note = 'inhabited' WHERE sea = 'north' AND name = '07'""")


@pytest.fixture(scope="module")
def notes(cluster):
    """An empty table with a key of one attribute."""
    with connect() as connection, connection.cursor() as cursor:
        cursor.execute("CREATE TABLE notes (id string PARTITION KEY) BillingMode PAY_PER_REQUEST")
        active(cursor, "notes")


def numbers(rows):
    return [int(row[0]) for row in rows]


def refusal(call, *arguments):
    """Code and message of the service's error behind the library's own."""
    with pytest.raises(OperationalError) as caught:
        call(*arguments)
    error = caught.value.__cause__.response["Error"]
    assert error["Message"] in str(caught.value)
    return error["Code"], error["Message"]


def test_a_table_through_its_life(cursor):
    created = dict(cursor.execute("""
        CREATE TABLE ports (id numeric PARTITION KEY, name string SORT KEY)
        BillingMode PROVISIONED
        ProvisionedThroughput.ReadCapacityUnits 5
        ProvisionedThroughput.WriteCapacityUnits 5""").fetchall())
    assert '"TableName": "ports"' in created["TableDescription"]
    table = active(cursor, "ports")
    assert [key["AttributeName"] for key in table["KeySchema"]] == ["id", "name"]
    assert table["ProvisionedThroughput"]["ReadCapacityUnits"] == 5
    assert "ports" in cursor.execute("LIST TABLES").fetchall()
    assert cursor.execute("SHOW TABLES Limit 1").fetchall() == [cursor.list_tables()[0]]
    cursor.execute("""
        ALTER TABLE ports (
            kind string,
            CREATE INDEX by_kind GLOBAL (kind PARTITION KEY)
                Projection.ProjectionType ALL
                ProvisionedThroughput.ReadCapacityUnits 1
                ProvisionedThroughput.WriteCapacityUnits 1
        )""")
    wait_until(lambda: active(cursor, "ports")["GlobalSecondaryIndexes"][0]["IndexStatus"]
               == "ACTIVE")
    cursor.execute("INSERT INTO ports VALUE {'id': 1, 'name': 'Avarua', 'kind': 'deep'}")
    wait_until(lambda: cursor.execute(
        """SELECT name FROM "ports"."by_kind" WHERE kind = 'deep'""").fetchall() == [("Avarua",)])
    cursor.execute("DROP TABLE ports")
    wait_until(lambda: "ports" not in cursor.list_tables())
    assert refusal(cursor.execute, "DESC ports") == (
        "ResourceNotFoundException", f"{NO_TABLE}: Table: ports not found")


def test_every_type_comes_back(connection, notes):
    sent = {
        "id": "types", "text": "Ålesund", "count": 100, "share": -1.25, "raw": b"ABC",
        "open": True, "nothing": None, "words": {"x", "y"}, "marks": {1, 2.5},
        "parts": {b"A", b"B"}, "items": ["str", 100, b"ABC", {"deep": [None, False]}],
        "map": {"key": "value", "sub": {"n": 1}},
        "day": datetime.date(2026, 10, 18), "moment": datetime.datetime(2026, 10, 18, 13, 55, 34),
    }
    cursor = connection.cursor(DictCursor)
    item = ", ".join(f"'{name}': ?" for name in sent)
    cursor.execute(f"INSERT INTO notes VALUE {{{item}}}", list(sent.values()))
    found = cursor.execute("SELECT * FROM notes WHERE id = ?", ["types"]).fetchone()
    assert found == {**sent, "day": "2026-10-18", "moment": "2026-10-18T13:55:34"}
    # Functions of the library turn text back into dates; what is not there is None.
    cursor = connection.cursor()
    cursor.execute("""
        SELECT DATE(day) d, DATETIME(moment), UPPER("text"), map.sub.n, items[1], absent
        FROM notes WHERE id = 'types'""")
    assert cursor.fetchall() == [(sent["day"], sent["moment"], "ÅLESUND", 1, 100, None)]
    assert [column[0] for column in cursor.description] == [
        "d", "moment", "text", "n", "items[1]", "absent"]


def test_literals(connection, notes):
    cursor = connection.cursor(DictCursor)
    cursor.execute("""INSERT INTO notes VALUE {
        'id': 'it''s', 'n': 1.50, 'list': [1, 'two', true, null], 'set': <<'a', 'b'>>}""")
    assert cursor.execute("SELECT * FROM notes WHERE id = 'it''s'").fetchall() == [
        {"id": "it's", "n": 1.5, "list": [1, "two", True, None], "set": {"a", "b"}}]


@pytest.mark.parametrize("condition, parameters, wanted", [
    ("name = ?", ["05"], [5]),
    ("name < ?", ["03"], [0, 1, 2]),
    ("name >= '37'", [], [37, 38, 39]),
    ("name BETWEEN ? AND ?", ["10", "12"], [10, 11, 12]),
    ("name IN [?, ?, '99']", ["31", "04"], [4, 31]),
    ("""begins_with("name", '2')""", [], list(range(20, 30))),
    ("kind = ? AND area > ?", ["atoll", 93], [0, 2, 4, 6]),
    ("kind <> 'reef' AND name < '05'", [], [0, 2, 4]),
    ("area IN [100, 99, 1]", [], [0, 1]),
    ("""contains("animals", 'crabs')""", [], [0, 10, 20, 30]),
    ("""size("animals") >= 2""", [], [0, 10, 20, 30]),
    ("note IS NOT MISSING", [], [7]),
    ("note IS MISSING AND name <= '07'", [], list(range(7))),
    ("""attribute_type("note", 'S')""", [], [7]),
    ("name = '99'", [], []),
    ("name > ? ORDER BY name DESC", ["36"], [39, 38, 37]),
    ("kind = ? ORDER BY name DESC LIMIT 3", ["reef"], [39, 37, 35]),
    ("name > '10' Limit 2", [], [11, 12]),
])
def test_selects(cursor, islands, condition, parameters, wanted):
    cursor.execute(f"SELECT name FROM islands WHERE sea = ? AND {condition}",
                   ["north", *parameters])
    assert numbers(cursor.fetchall()) == wanted


def test_selects_of_the_whole_table_and_of_indexes(connection, islands):
    cursor = connection.cursor()
    assert sorted(numbers(cursor.execute("SELECT name FROM islands"))) == list(range(50))
    cursor.execute("SELECT name FROM islands WHERE area <= ?", [55])
    assert sorted(numbers(cursor)) == [45, 46, 47, 48, 49]
    nearest = """SELECT name, area FROM "islands"."by_area" WHERE sea = ? ORDER BY area ASC"""
    cursor.execute(f"{nearest} Limit 2", ["south"])
    assert cursor.fetchall() == [("49", 51), ("48", 52)]
    # A global index follows a moment later.
    of_kind = """SELECT name FROM "islands"."by_kind" WHERE kind = ?"""
    wait_until(lambda: len(cursor.execute(of_kind, ["reef"]).fetchall()) == 25)
    cursor.execute(f"{of_kind} AND area > 90 ORDER BY area DESC", ["reef"])
    assert numbers(cursor) == [1, 3, 5, 7, 9]
    small = connection.cursor(DictCursor).execute(
        """SELECT * FROM "islands"."by_area" WHERE sea = 'south' AND area = 51""").fetchall()
    assert small == [{"sea": "south", "name": "49", "area": 51, "kind": "reef"}]


@pytest.fixture
def requests(connection):
    """The operations that the connection asks for, as they go out."""
    names = []
    connection.client.meta.events.register(
        "before-call.dynamodb", lambda model, **_: names.append(model.name))
    return names


def test_pages_of_many_keys(cursor, requests, islands):
    """The service reads ten keys a page."""
    names = [f"{n:02}" for n in range(25)]
    select = f"SELECT name FROM islands WHERE sea = 'north' AND name IN [{', '.join('?' * 25)}]"
    assert numbers(cursor.execute(select, names).fetchall()) == list(range(25))
    assert requests == ["ExecuteStatement"] * 3
    requests.clear()
    cursor.execute(f"{select} LIMIT 15", names)
    assert numbers(cursor.fetchmany(4)) == [0, 1, 2, 3] and len(requests) == 1
    assert numbers(cursor.fetchall()) == list(range(4, 15)) and len(requests) == 2


def test_pages_of_a_megabyte(cursor, requests, notes):
    ids = [f"large-{n:02}" for n in range(30)]
    for batch in (ids[:15], ids[15:]):
        cursor.executemany("INSERT INTO notes VALUE {'id': ?, 'body': ?}",
                           [[id, "x" * 50_000] for id in batch])
        assert cursor.errors == []
    requests.clear()
    cursor.execute("SELECT id, body FROM notes WHERE id >= 'large-' AND id < 'large.'")
    found = cursor.fetchall()
    assert sorted(id for id, _ in found) == ids and {len(body) for _, body in found} == {50_000}
    assert len(requests) > 1 and set(requests) == {"ExecuteStatement"}


def test_updates(connection, notes):
    cursor = connection.cursor(DictCursor)
    cursor.execute("INSERT INTO notes VALUE {'id': ?, 'n': ?, 'map': ?, 'items': ?}",
                   ["update", 1, {"a": 1, "b": 2}, ["x", "y"]])
    update = "UPDATE notes SET n = ?, status = ? WHERE id = ?"
    assert cursor.execute(update, [2, "open", "update"]).fetchall() == []
    assert cursor.execute(f"{update} RETURNING MODIFIED OLD *", [3, "shut", "update"]).fetchall() \
        == [{"n": 2, "status": "open"}]
    cursor.execute("""
        UPDATE notes SET map.a = ? SET items[1] = 'z' SET extra = {'k': [1, 2]}
        WHERE id = 'update' AND status = 'shut' RETURNING ALL NEW *""", [10])
    assert cursor.fetchall() == [{
        "id": "update", "n": 3, "status": "shut", "map": {"a": 10, "b": 2}, "items": ["x", "z"],
        "extra": {"k": [1, 2]}}]
    # More than the key is a condition; an update makes no item.
    for condition in ("id = 'update' AND n > 3", "id = 'not there'"):
        assert refusal(cursor.execute, f"UPDATE notes SET n = 0 WHERE {condition}") == (
            "ConditionalCheckFailedException", "The conditional request failed")
    assert cursor.execute("SELECT n FROM notes WHERE id = 'update'").fetchall() == [{"n": 3}]


def test_deletes(cursor, notes):
    cursor.execute("INSERT INTO notes VALUE {'id': 'delete', 'n': 1}")
    delete = "DELETE FROM notes WHERE id = ?"
    assert refusal(cursor.execute, f"{delete} AND n = ?", ["delete", 2])[0] == (
        "ConditionalCheckFailedException")
    cursor.execute(f"{delete} RETURNING ALL OLD *", ["delete"])
    assert cursor.fetchall() == [("delete", 1)]
    assert cursor.execute(f"{delete} RETURNING ALL OLD *", ["delete"]).fetchall() == []
    assert cursor.execute("SELECT * FROM notes WHERE id = 'delete'").fetchall() == []


def test_batches(cursor, requests, notes):
    """Each statement succeeds or fails alone; `errors` has what went wrong."""
    insert = "INSERT INTO notes VALUE {'id': ?, 'n': ?}"
    cursor.executemany(insert, [[f"batch-{n}", n] for n in range(5)])
    assert cursor.errors == [] and cursor.fetchall() == []
    cursor.executemany(insert, [["batch-4", 0], ["batch-5", 5]])
    assert cursor.errors == [{"DuplicateItem": "Duplicate primary key exists in table"}]
    cursor.executemany("UPDATE notes SET n = ? WHERE id = ?", [[40, "batch-4"], [1, "absent"]])
    assert cursor.errors == [{"ConditionalCheckFailed": "The conditional request failed"}]
    cursor.executemany("SELECT id, n FROM notes WHERE id = ?",
                       [["batch-5"], ["absent"], ["batch-4"]])
    assert cursor.errors == [] and cursor.fetchall() == [("batch-5", 5), ("batch-4", 40)]
    cursor.executemany("DELETE FROM notes WHERE id = ?", [[f"batch-{n}"] for n in range(7)])
    assert cursor.errors == []
    cursor.executemany("SELECT * FROM notes WHERE id = ?", [["batch-1"], ["batch-5"]])
    assert cursor.errors == [] and cursor.fetchall() == []
    assert requests == ["BatchExecuteStatement"] * 6
    code, message = refusal(cursor.executemany, insert, [[f"many-{n}", n] for n in range(26)])
    assert code == "ValidationException" and message.endswith(
        "at 'statements' failed to satisfy constraint: Member must have length less than or "
        "equal to 25")


def test_a_batch_of_different_statements(connection, requests, notes):
    connection.autocommit = False
    cursor = connection.cursor()
    cursor.execute("INSERT INTO notes VALUE {'id': 'mixed-1', 'n': 1}")
    cursor.execute("INSERT INTO notes VALUE {'id': 'mixed-2', 'n': 2}")
    cursor.execute("DELETE FROM notes WHERE id = 'mixed-3'")
    assert requests == []
    cursor.flush()
    assert requests == ["BatchExecuteStatement"] and cursor.errors == []
    cursor.execute("SELECT n FROM notes WHERE id >= 'mixed-1' AND id <= 'mixed-3'")
    assert sorted(cursor.fetchall()) == [(1,), (2,)]


def test_transactions(connection, requests, notes, islands):
    cursor = connection.cursor()
    cursor.execute("INSERT INTO notes VALUE {'id': 'account', 'n': 100}")
    requests.clear()

    def transfer(id, rest):
        connection.begin()
        cursor.execute("INSERT INTO notes VALUE {'id': ?, 'n': ?}", [id, 30])
        cursor.execute("UPDATE notes SET n = ? WHERE id = 'account' AND n = 100", [rest])
        cursor.execute("DELETE FROM islands WHERE sea = 'none' AND name = 'none'")
        connection.commit()

    transfer("transfer", 70)
    assert requests == ["ExecuteTransaction"] and cursor.fetchall() == []
    # All or nothing.
    with pytest.raises(OperationalError) as caught:
        transfer("again", 40)
    assert str(caught.value).endswith(
        "Transaction cancelled, please refer cancellation reasons for specific reasons "
        "[None, ConditionalCheckFailed, None]")
    assert caught.value.__cause__.response["CancellationReasons"] == [
        {"Code": "None"},
        {"Code": "ConditionalCheckFailed", "Message": "The conditional request failed"},
        {"Code": "None"}]
    connection.begin()
    for id in ("account", "again", "transfer"):
        cursor.execute("SELECT n FROM notes WHERE id = ?", [id])
    connection.commit()
    assert cursor.fetchall() == [(70,), (30,)]
    assert requests == ["ExecuteTransaction"] * 3


@pytest.mark.parametrize("statement, parameters, code, message", [
    ("SELECT * FROM nowhere", [], "ResourceNotFoundException", NO_TABLE),
    ("""SELECT * FROM "islands"."by_name" WHERE name = 'x'""", [], "ValidationException",
     "The table does not have the specified index"),
    ("SELECT * FROM islands WHERE sea = ? AND name = ?", ["north"], "ValidationException",
     "Number of parameters in request and statement don't match."),
    ("SELECT * FROM islands WHERE sea = ?", [1], "ValidationException",
     "Key attribute's data type should match its data type in table's schema: Key sea"),
    ("SELECT * FROM islands WHERE sea = 'north' ORDER BY area ASC", [], "ValidationException",
     "Attribute area in ORDER BY clause must be part of the primary key"),
    ("INSERT INTO islands VALUE {'sea': 'north', 'name': '01'}", [], "DuplicateItemException",
     "Duplicate primary key exists in table"),
    ("UPDATE islands SET area = 1 WHERE sea = 'north'", [], "ValidationException", NO_KEY),
    ("UPDATE islands SET name = 'x' WHERE sea = 'north' AND name = '01'", [],
     "ValidationException", "One or more parameter values were invalid: Cannot update attribute "
     "name. This attribute is part of the key"),
    ("DELETE FROM islands WHERE name = '01'", [], "ValidationException", NO_KEY),
    ("DELETE FROM islands WHERE sea = 'north' AND name = '01' RETURNING ALL NEW *", [],
     "ValidationException", "Invalid returning clause: RETURNING ALL NEW *. Only RETURNING ALL "
     "OLD * is allowed in DELETE statements."),
])
def test_errors(cursor, islands, statement, parameters, code, message):
    assert refusal(cursor.execute, statement, parameters) == (code, message)


def test_a_global_table(connection):
    """A replica made by a statement; the other region's program differs in its region only."""
    cursor = connection.cursor()
    cursor.execute("CREATE TABLE letters (id string PARTITION KEY) BillingMode PAY_PER_REQUEST")
    active(cursor, "letters")
    cursor.execute("INSERT INTO letters VALUE {'id': '1', 'text': 'hello'}")
    cursor.execute(f"ALTER TABLE letters (CREATE REPLICA {EU})")
    wait_until(lambda: active(cursor, "letters")["Replicas"][0]["ReplicaStatus"] == "ACTIVE")
    with connect(region_name=EU) as other:
        far = other.cursor()
        read = "SELECT id, text FROM letters"
        wait_until(lambda: far.execute(read).fetchall() == [("1", "hello")])
        far.execute("UPDATE letters SET text = 'and back' WHERE id = '1'")
        wait_until(lambda: cursor.execute(read).fetchall() == [("1", "and back")])


def test_the_endpoint_in_the_program(cluster, islands, monkeypatch):
    monkeypatch.delenv("AWS_ENDPOINT_URL_DYNAMODB")
    with connect(region_name=US, endpoint_url=cluster.endpoint) as connection:
        assert "islands" in connection.cursor().list_tables()
    engine = sql.create_engine(
        f"dynamodb://local:local@dynamodb.{US}.amazonaws.com:443?endpoint_url={cluster.endpoint}")
    assert sql.inspect(engine).has_table("islands")


def test_superset(islands):
    """Superset's queries: PartiQL inside, the rest by the library's SQLite."""
    with connect(connector="superset") as connection:
        cursor = connection.cursor()
        cursor.execute("""
            SELECT "kind", COUNT(*) islands, SUM("area") area FROM (
                SELECT kind, area FROM islands WHERE sea = 'south'
            ) GROUP BY "kind" ORDER BY area DESC""")
        assert cursor.fetchall() == [("atoll", 5, 280), ("reef", 5, 275)]


# SQLAlchemy

class Base(DeclarativeBase):
    pass


class Island(Base):
    __tablename__ = "islands"

    sea: Mapped[str] = mapped_column(primary_key=True)
    name: Mapped[str] = mapped_column(primary_key=True)
    kind: Mapped[str]
    area: Mapped[int]


class Note(Base):
    __tablename__ = "notes"
    # The library counts no rows.
    __mapper_args__ = {"confirm_deleted_rows": False}

    id: Mapped[str] = mapped_column(primary_key=True)
    text: Mapped[str | None]
    n: Mapped[int | None]
    extra: Mapped[dict | None] = mapped_column(sql.JSON)


@pytest.fixture(scope="module")
def engine(islands, notes):
    engine = sql.create_engine(f"dynamodb://local:local@dynamodb.{US}.amazonaws.com:443")
    yield engine
    engine.dispose()


def test_sqlalchemy_selects(engine):
    north = sql.select(Island.name).where(Island.sea == "north")
    with engine.connect() as connection:
        def names(statement, **parameters):
            return numbers(connection.execute(statement, parameters))

        assert names(north) == list(range(40))
        assert names(north.where(Island.name >= "35", Island.kind == "reef")) == [35, 37, 39]
        assert names(north.where(Island.name.between("08", "10"))) == [8, 9, 10]
        assert names(north.order_by(Island.name.desc()).limit(3)) == [39, 38, 37]
        assert names(sql.text("SELECT name FROM islands WHERE sea = :sea LIMIT 2"),
                     sea="south") == [40, 41]
        found = connection.execute(sql.select(Island.name, Island.area, Island.kind).where(
            Island.sea == "south", Island.area < 53))
        assert [row._asdict() for row in found] == [
            {"name": "48", "area": 52, "kind": "atoll"}, {"name": "49", "area": 51, "kind": "reef"}]


def test_sqlalchemy_writes(engine):
    table = Note.__table__
    first = table.c.id == "core-1"
    with engine.begin() as connection:
        connection.execute(table.insert().values(id="core-1", text="x", n=5, extra={"a": [1]}))
        connection.execute(table.insert(), [{"id": f"core-{n}", "n": n} for n in (2, 3, 4)])
        connection.execute(table.update().where(first).values(text="y", n=6))
        assert connection.execute(sql.select(table).where(first)).one() == (
            "core-1", "y", 6, {"a": [1]})
        connection.execute(table.delete().where(first))
        left = connection.execute(sql.select(table.c.n).where(table.c.id.between("core", "core.")))
        assert sorted(left.scalars()) == [2, 3, 4]
        with pytest.raises(sql.exc.OperationalError, match="Duplicate primary key exists") as error:
            connection.execute(table.insert().values(id="core-2"))
        assert isinstance(error.value.orig, OperationalError)


def test_sqlalchemy_objects(engine):
    with Session(engine) as session:
        session.add(Note(id="orm-1", text="one", n=1))
        session.add_all([Note(id=f"orm-{n}", n=n) for n in (2, 3)])
        session.commit()
    with Session(engine) as session:
        note = session.get_one(Note, "orm-1")
        assert (note.text, note.n, note.extra) == ("one", 1, None)
        note.n, note.extra = 10, {"peak": "Te Manga"}
        session.delete(session.get_one(Note, "orm-2"))
        session.commit()
    with Session(engine) as session:
        found = session.scalars(sql.select(Note).where(Note.id.between("orm-1", "orm-3")))
        notes = {note.id: (note.text, note.n, note.extra) for note in found}
        assert notes == {"orm-1": ("one", 10, {"peak": "Te Manga"}), "orm-3": (None, 3, None)}


def test_sqlalchemy_looks_at_tables(engine):
    inspector = sql.inspect(engine)
    assert {"islands", "notes"} <= set(inspector.get_table_names())
    assert inspector.has_table("islands") and not inspector.has_table("nowhere")
    columns = {column["name"]: type(column["type"]) for column in inspector.get_columns("islands")}
    assert columns == {"sea": sql.String, "name": sql.String}
