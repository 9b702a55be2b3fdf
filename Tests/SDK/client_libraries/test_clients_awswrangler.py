"""awswrangler: frames, items and files into tables, and frames out, by keys and by PartiQL.

Nothing is set in the code; the endpoint, the region and the keys come from the environment.
"""
import json
from decimal import Decimal

import awswrangler
import boto3
import pandas
import pytest
from awswrangler import dynamodb
from awswrangler.exceptions import (
    InvalidArgumentCombination, InvalidArgumentType, InvalidArgumentValue,
)
from boto3.dynamodb.conditions import Attr, Key

from conftest import Cluster, error_of, regions_text, wait_until

US, EU = "us-east-1", "eu-west-1"
# The library tells of each scan.
pytestmark = pytest.mark.filterwarnings("ignore:Attempting DynamoDB Scan")


@pytest.fixture(scope="module", autouse=True)
def cluster():
    """Its leaders answer every read: `read_partiql_query` has no way to ask for a strong one."""
    cluster = Cluster(text=regions_text(US, EU, nodes=3, eventual_reads="leader"))
    with pytest.MonkeyPatch.context() as patch:
        for name, value in cluster.client_environment().items():
            patch.setenv(name, value)
        patch.setattr(boto3, "DEFAULT_SESSION", None)
        yield cluster
    cluster.close()


def create(cluster, name, region=US):
    """The library makes no tables."""
    cluster.client(region).create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "title", "KeyType": "HASH"},
                   {"AttributeName": "year", "KeyType": "RANGE"}],
        AttributeDefinitions=[{"AttributeName": "title", "AttributeType": "S"},
                              {"AttributeName": "year", "AttributeType": "N"},
                              {"AttributeName": "genre", "AttributeType": "S"}],
        GlobalSecondaryIndexes=[{
            "IndexName": "by-genre", "Projection": {"ProjectionType": "ALL"},
            "KeySchema": [{"AttributeName": "genre", "KeyType": "HASH"},
                          {"AttributeName": "year", "KeyType": "RANGE"}]}])
    wait_until(lambda: cluster.status(name, region) == "ACTIVE")


FILMS = [
    {"title": "Atoll", "year": 1990, "genre": "sea", "rating": Decimal("7.5")},
    {"title": "Atoll", "year": 1995, "genre": "sea", "rating": Decimal("6.5")},
    {"title": "Atoll", "year": 2001, "genre": "love"},
    {"title": "Lagoon", "year": 1990, "genre": "love", "rating": Decimal("8.5")},
    {"title": "Reef", "year": 2010, "rating": Decimal("5.5")},
]


@pytest.fixture(scope="module")
def films(cluster):
    """Five films, put as a frame; what a film lacks is no attribute."""
    create(cluster, "films")
    dynamodb.put_df(df=pandas.DataFrame(FILMS), table_name="films")


@pytest.fixture(scope="module")
def movies(cluster):
    """An empty table."""
    create(cluster, "movies")


def records(frame):
    """The rows of a frame, each without what its item lacks."""
    return [row.dropna().to_dict() for _, row in frame.iterrows()]


def in_order(rows):
    return sorted(rows, key=lambda row: (row["title"], row["year"]))


def test_a_frame_goes_and_comes_back(films):
    assert in_order(records(dynamodb.read_partiql_query("SELECT * FROM films"))) == FILMS
    frame = dynamodb.read_items("films", allow_full_scan=True, consistent=True)
    assert in_order(records(frame)) == FILMS
    typed = dynamodb.read_items("films", allow_full_scan=True, dtype_backend="pyarrow")
    assert str(typed["rating"].dtype).startswith("decimal128")
    assert typed["rating"].sum() == 28


@pytest.mark.parametrize("rest, parameters, wanted", [
    ("WHERE title = ? AND year = ?", ["Atoll", 1995], [1]),
    ("WHERE title = ?", ["Atoll"], [0, 1, 2]),
    ("WHERE title = ? ORDER BY year DESC", ["Atoll"], [2, 1, 0]),
    ("WHERE title = ? AND year BETWEEN ? AND ?", ["Atoll", 1991, 2001], [1, 2]),
    ("WHERE title = ? AND rating > ?", ["Atoll", Decimal("6.5")], [0]),
    ("WHERE title IN ['Reef', ?] ORDER BY title ASC, year ASC", ["Lagoon"], [3, 4]),
    ("WHERE title = 'Atoll' AND (rating > 7 OR rating IS MISSING)", None, [0, 2]),
    ("WHERE contains(title, 'oo')", None, [3]),
    ("WHERE genre IS MISSING", None, [4]),
    ("WHERE title = ?", ["Volcano"], []),
])
def test_selects(films, rest, parameters, wanted):
    frame = dynamodb.read_partiql_query(f"SELECT * FROM films {rest}", parameters=parameters)
    assert records(frame) == [FILMS[n] for n in wanted]


def test_selects_of_attributes_and_of_an_index(films):
    frame = dynamodb.read_partiql_query(
        "SELECT year, rating FROM films WHERE title = ?", parameters=["Atoll"])
    assert set(frame.columns) == {"year", "rating"} and frame["year"].tolist() == [1990, 1995, 2001]
    # A global index follows a moment later.
    select = """SELECT * FROM "films"."by-genre" WHERE genre = ?"""
    for genre, wanted in (("sea", FILMS[:2]), ("love", [FILMS[3], FILMS[2]])):
        wait_until(lambda: records(
            dynamodb.read_partiql_query(select, parameters=[genre])) == wanted)
        by_genre = Key("genre").eq(genre)
        assert records(dynamodb.read_items(
            "films", index_name="by-genre", key_condition_expression=by_genre)) == wanted


def test_statements(movies):
    """What the library's own examples do."""
    def select():
        pages = dynamodb.execute_statement(
            "SELECT * FROM movies WHERE title=? AND year=?", parameters=["Tides", 2015],
            consistent_read=True)
        return [item for page in pages for item in page]

    info = {"plot": "It rises.", "rating": Decimal("7.5"), "cast": ["Ann", None, True, {"n": 1}],
            "tags": {"sea", "moon"}}
    insert = "INSERT INTO movies VALUE {'title': ?, 'year': ?, 'info': ?}"
    assert dynamodb.execute_statement(insert, parameters=["Tides", 2015, info]) is None
    assert select() == [{"title": "Tides", "year": 2015, "info": info}]
    assert error_of(dynamodb.execute_statement, insert, parameters=["Tides", 2015, {}]) == (
        "DuplicateItemException", "Duplicate primary key exists in table")
    update = "UPDATE movies SET info.rating=? WHERE title=? AND year=?"
    dynamodb.execute_statement(update, parameters=[Decimal("9"), "Tides", 2015])
    assert select()[0]["info"] == {**info, "rating": 9}
    assert error_of(dynamodb.execute_statement, update, parameters=[1, "Tides", 2016]) == (
        "ConditionalCheckFailedException", "The conditional request failed")
    dynamodb.execute_statement(
        "DELETE FROM movies WHERE title=? AND year=?", parameters=["Tides", 2015])
    assert select() == []


@pytest.fixture(scope="module")
def series(cluster):
    """Sixty items of 50 KB with one partition key, put as items."""
    create(cluster, "series")
    dynamodb.put_items(
        [{"title": "Long", "year": year, "text": "x" * 50_000} for year in range(60)], "series")


def test_pages(series):
    """Each page of the service is a chunk."""
    select = "SELECT year FROM series WHERE title = ?"
    pages = list(dynamodb.execute_statement(select, parameters=["Long"]))
    assert [item["year"] for page in pages for item in page] == list(range(60))
    assert len(pages) == 3
    chunks = list(dynamodb.read_partiql_query(select, parameters=["Long"], chunked=True))
    assert [len(chunk) for chunk in chunks] == [len(page) for page in pages]
    frame = dynamodb.read_partiql_query(select, parameters=["Long"])
    assert frame["year"].tolist() == list(range(60))
    keys = f"{select} AND year IN [{', '.join('?' * 25)}]"
    pages = dynamodb.execute_statement(keys, parameters=["Long", *range(25)])
    assert [len(page) for page in pages] == [10, 10, 5]


def test_items_by_pages_and_threads(series):
    wanted = list(range(60))
    one = Key("title").eq("Long")
    assert dynamodb.read_items("series", key_condition_expression=one)["year"].tolist() == wanted
    chunks = list(dynamodb.read_items("series", key_condition_expression=one, chunked=True))
    assert len(chunks) == 3 and sum(map(len, chunks)) == 60
    for threads in (False, 4):
        frame = dynamodb.read_items(
            "series", allow_full_scan=True, columns=["year"], use_threads=threads)
        assert frame["year"].tolist() == wanted
    frame = dynamodb.read_items("series", partition_values=["Long"] * 60, sort_values=wanted)
    assert sorted(frame["year"]) == wanted


@pytest.mark.parametrize("options, wanted", [
    ({"partition_values": ["Atoll"], "sort_values": [1995]}, [1]),
    ({"partition_values": ["Reef", "Atoll"], "sort_values": [2010, 1990]}, [0, 4]),
    ({"key_condition_expression": Key("title").eq("Atoll") & Key("year").gt(1990)}, [1, 2]),
    ({"key_condition_expression": Key("title").eq("Atoll"),
      "filter_expression": Attr("rating").exists()}, [0, 1]),
    ({"key_condition_expression": "title = :t", "expression_attribute_values": {":t": "Lagoon"}},
     [3]),
    ({"filter_expression": Attr("genre").eq("love") & Attr("rating").gt(8)}, [3]),
    # A reserved word: the library reads the error's message, and asks again with a placeholder.
    ({"filter_expression": "year > :y", "expression_attribute_values": {":y": 2000}}, [2, 4]),
    ({"filter_expression": "#g = :g", "expression_attribute_names": {"#g": "genre"},
      "expression_attribute_values": {":g": "sea"}}, [0, 1]),
    ({"max_items_evaluated": 0}, []),
])
def test_items(films, options, wanted):
    items = dynamodb.read_items("films", consistent=True, as_dataframe=False, **options)
    assert in_order(items) == [FILMS[n] for n in wanted]
    frame = dynamodb.read_items("films", consistent=True, **options)
    assert in_order(records(frame)) == [FILMS[n] for n in wanted]


def test_a_few_items_and_columns(films):
    assert len(dynamodb.read_items("films", max_items_evaluated=2)) == 2
    frame = dynamodb.read_items(
        "films", key_condition_expression=Key("title").eq("Atoll"), columns=["year", "genre"])
    assert records(frame) == [
        {"year": film["year"], "genre": film["genre"]} for film in FILMS[:3]]


def test_files_and_deletes(movies, tmp_path):
    (tmp_path / "movies.csv").write_text("title;year;stars\nFiles;1;5\nFiles;2;\n")
    dynamodb.put_csv(tmp_path / "movies.csv", "movies", sep=";", dtype={"stars": "Int64"})
    items = [{"title": "Files", "year": 3, "cast": ["Ann", {"age": None}]},
             {"title": "Files", "year": 4, "open": True}]
    (tmp_path / "movies.json").write_text(json.dumps(items))
    dynamodb.put_json(tmp_path / "movies.json", "movies")

    def found():
        return dynamodb.read_items(
            "movies", key_condition_expression=Key("title").eq("Files"), as_dataframe=False)

    rows = [{"title": "Files", "year": 1, "stars": 5}, {"title": "Files", "year": 2}, *items]
    assert found() == rows
    # More than one batch, and keys that aren't there.
    dynamodb.delete_items([*rows[1:], *({"title": "Files", "year": n} for n in range(100, 140))],
                          "movies")
    assert found() == rows[:1]


@pytest.mark.parametrize("statement, parameters, code, message", [
    ("SELECT * FROM nowhere", None, "ResourceNotFoundException", "Requested resource not found"),
    ("SELECT * FROM films LIMIT 3", None, "ValidationException",
     "Unsupported clause: LIMIT at 1:27:1"),
    ("SELECT COUNT(*) FROM films", None, "ValidationException",
     "Unexpected path component at 1:8:5"),
    ("SELECT * FROM films WHERE title = ? AND year = ?", ["Atoll"], "ValidationException",
     "Number of parameters in request and statement don't match."),
    ("SELECT * FROM films WHERE title = ? AND year = ?", ["Atoll", "1990"], "ValidationException",
     "Key attribute's data type should match its data type in table's schema: Key year"),
    ("SELECT * FROM films WHERE title = 'Atoll", None, "ValidationException",
     "Statement wasn't well formed, can't be processed: "),
])
def test_errors_of_queries(films, statement, parameters, code, message):
    assert error_of(dynamodb.read_partiql_query, statement, parameters) == (code, message)


def test_errors_of_items(films):
    with pytest.raises(InvalidArgumentCombination):
        dynamodb.read_items("films")
    with pytest.raises(InvalidArgumentType, match="films has year as sort key"):
        dynamodb.read_items("films", partition_values=["Atoll"])
    with pytest.raises(InvalidArgumentValue, match="required keys"):
        dynamodb.put_df(pandas.DataFrame({"title": ["x"]}), "films")
    assert error_of(dynamodb.put_items, [{"title": 1, "year": 1990}], "films") == (
        "ValidationException", "The provided key element does not match the schema")
    assert error_of(dynamodb.put_items, [{"title": "x", "year": 1}], "nowhere") == (
        "ResourceNotFoundException",
        "Requested resource not found: Table: nowhere not found")


def test_the_endpoint_and_the_region_in_the_program(cluster, monkeypatch):
    monkeypatch.delenv("AWS_ENDPOINT_URL_DYNAMODB")
    create(cluster, "far", EU)
    europe = boto3.Session(region_name=EU)
    awswrangler.config.dynamodb_endpoint_url = cluster.endpoint
    try:
        dynamodb.put_items([{"title": "Fjord", "year": 1}], "far", boto3_session=europe)
        frame = dynamodb.read_partiql_query("SELECT * FROM far", boto3_session=europe)
        assert records(frame) == [{"title": "Fjord", "year": 1}]
        assert error_of(dynamodb.read_partiql_query, "SELECT * FROM far")[0] == (
            "ResourceNotFoundException")
    finally:
        awswrangler.config.reset("dynamodb_endpoint_url")
