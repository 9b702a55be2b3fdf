"""`atoll sql`: for people at a terminal, and for programs that write and read text."""
import json
import os
import re
import shlex
import subprocess

import pytest
from conftest import BINARY, Cluster, process_state, regions_text, wait_until
from terminal import Terminal

US, EU = "us-east-1", "eu-west-1"


@pytest.fixture(scope="module")
def cluster():
    cluster = Cluster(text=regions_text(US, EU))
    cluster.create_table("music", sort=True, regions=(EU,))
    yield cluster
    cluster.close()


def sql(cluster, *arguments, text=None):
    return subprocess.run(
        [BINARY, "sql", *arguments], input=text, stdin=subprocess.DEVNULL if text is None else None,
        cwd=cluster.directory, env=cluster.environment, capture_output=True, text=True, timeout=60)


def song(key, number, **others):
    members = {"pk": key, "sk": f"{number:03d}", **others}
    text = ", ".join(f"'{name}': {value!r}" for name, value in members.items())
    return f"INSERT INTO music VALUE {{{text}}}"


def marked(text):
    """The values that `\\regions` marks, without stamps."""
    return re.findall(r"≠ (\d+)(?![\d:.])", text)


def test_a_file_is_carried_out_up_to_the_first_mistake(cluster, tmp_path):
    file = tmp_path / "songs.sql"
    file.write_text(f"""-- two; songs
{song('file', 1, title='So What; and more')};
{song('file', 2)};
\\region
SELECT title FROM music WHERE pk = 'file';
{song('file', 2)};
{song('file', 3)};
""")
    done = sql(cluster, "--file", str(file))
    assert done.returncode == 1
    assert "* us-east-1" in done.stdout and "So What; and more" in done.stdout
    assert "INSERT never replaces" in done.stderr
    assert "stopped at statement 5: INSERT" in done.stderr
    assert "The 4 before it completed" in done.stderr
    found = sql(cluster, "--json", "SELECT * FROM music WHERE pk = 'file'")
    assert [json.loads(line)["sk"] for line in found.stdout.splitlines()] == ["001", "002"]


def test_a_pipe_is_read_to_its_end_and_every_page_comes(cluster):
    songs = ";\n".join(song("pipe", number, text="x" * 8000) for number in range(150))
    assert sql(cluster, text=songs).returncode == 0
    found = sql(cluster, "--json", text="SELECT sk FROM music WHERE pk = 'pipe'")
    assert [json.loads(line)["sk"] for line in found.stdout.splitlines()] == [
        f"{number:03d}" for number in range(150)]


def test_what_cannot_be_read_yet_is_not_the_end(cluster):
    """A pipe that does not wait, in the middle of a statement that is one without its rest."""
    reader, writer = os.pipe2(os.O_NONBLOCK)
    os.write(writer, f"{song('piped', 1)}; SELECT sk FROM music WHERE pk = 'piped';"
             "DELETE FROM music WHERE pk = 'piped' AND sk = '001'".encode())
    with subprocess.Popen([BINARY, "sql", "--json"], stdin=reader, stdout=subprocess.PIPE,
                          cwd=cluster.directory, env=cluster.environment) as shell:
        shell.stdout.readline()
        wait_until(lambda: process_state(shell.pid) != "R", what="that it waits or ends")
        os.write(writer, b" AND title = 'another'")
        os.close(writer)
    os.close(reader)
    assert shell.returncode == 1
    assert sql(cluster, "--file", str(cluster.directory)).returncode == 1
    assert "not both" in sql(cluster, "\\tables", "--file", "songs.sql").stderr


def test_a_text_is_stored_as_it_was_written(cluster):
    text = "a\r\nb\u2028c\x85d\n\\x --;/*"
    statement = f"{song('exact', 1)[:-1]}, 'text': '{text}'}}"
    done = sql(cluster, text=f"\ufeff-- first\n{statement}; -- last")
    assert (done.returncode, done.stderr) == (0, "")
    key = {"pk": {"S": "exact"}, "sk": {"S": "001"}}
    item = cluster.client(US).get_item(TableName="music", Key=key, ConsistentRead=True)["Item"]
    assert item["text"]["S"] == text


def test_what_others_wrote_does_not_command_the_terminal(cluster):
    evil = "\x1b[31m\x9b2J\u202e"
    cluster.client(US).put_item(TableName="music", Item={
        "pk": {"S": "evil"}, "sk": {"S": evil}, evil: {"M": {evil: {"SS": [evil]}}}})
    where = "SELECT * FROM music WHERE pk = 'evil'"
    for arguments in ([where], ["--json", where], ["\\regions " + where]):
        printed = sql(cluster, *arguments).stdout
        assert "31m" in printed and not set(printed) & {"\x1b", "\x9b", "\u202e"}


def test_only_questions_are_repeated(cluster):
    done = sql(cluster, "--watch", "100ms", song("again", 1))
    assert done.returncode == 1 and "can be repeated" in done.stderr
    # Whoever reads no more ends it.
    command = shlex.join([str(BINARY), "sql", "--watch", "100ms", "SELECT * FROM music"])
    subprocess.run(["sh", "-c", f"{command} | head -1"], cwd=cluster.directory, check=True,
                   env=cluster.environment, timeout=60, stdout=subprocess.DEVNULL)


def test_a_write_without_an_answer_is_not_called_refused(cluster):
    assert sql(cluster, song("lost", 1)).returncode == 0
    cluster.fault("endpoint", US, "--shape", "errors")
    try:
        done = sql(cluster, "UPDATE music SET a = 1 WHERE pk = 'lost' AND sk = '001'")
        assert done.returncode == 1 and "may have been applied" in done.stderr
    finally:
        cluster.heal()


def test_a_mistake_is_pointed_at(cluster):
    done = sql(cluster, "SELECT *\nFROM music\nWHERE pk == 'a'")
    assert done.returncode == 1 and done.stdout == ""
    assert done.stderr.startswith("WHERE pk == 'a'\n          ^\n")
    assert "begins with SELECT" in sql(cluster, "SELEC * FROM music").stderr
    assert "The key of music is pk, sk." in sql(cluster, "DELETE FROM music WHERE pk='a'").stderr
    assert "Regions are us-east-1, eu-west-1" in sql(cluster, "--region", "mars", "SELECT 1").stderr


def test_regions_are_asked_at_once_and_differences_are_marked(cluster):
    assert sql(cluster, song("cut", 1, plays=1)).returncode == 0
    cluster.converged("music")
    question = "\\regions SELECT * FROM music WHERE pk = 'cut'"
    assert "all 2 regions agree" in sql(cluster, question).stdout

    cluster.fault("pause-replication", US)
    change = "UPDATE music SET plays = 2 WHERE pk = 'cut' AND sk = '001'"
    assert sql(cluster, change).returncode == 0
    text = sql(cluster, question).stdout
    assert marked(text) == ["1"]
    assert "1 of 1 item differs" in text and "pending from us-east-1" in text
    told = json.loads(sql(cluster, "--json", question).stdout)
    (differing,) = told["differing"]
    assert differing["key"] == {"pk": "cut", "sk": "001"} and differing["newest"] == US
    assert [version["in"] for version in differing["versions"]] == [US, US]
    assert [region["items"][0]["plays"] for region in told["regions"]] == [2, 1]
    # Also without the keys in its list, and when the item is gone.
    text = sql(cluster, "\\regions SELECT plays FROM music WHERE pk = 'cut'").stdout
    assert marked(text) == ["1"]
    assert sql(cluster, "DELETE FROM music WHERE pk = 'cut' AND sk = '001'").returncode == 0
    text = sql(cluster, question).stdout
    assert marked(text) == ["1"] and re.search(r"(?<!≠ )deleted \d", text)
    assert sql(cluster, song("cut", 1, plays=2)).returncode == 0

    cluster.heal()
    cluster.converged("music")
    assert "all 2 regions agree" in sql(cluster, question).stdout


def test_a_region_that_does_not_answer_is_not_taken_for_empty(cluster):
    cluster.fault("endpoint", EU, "--shape", "refuse")
    try:
        text = sql(cluster, "\\regions SELECT * FROM music WHERE pk = 'nobody'").stdout
        assert "only us-east-1 returned a result" in text and "connection refused" in text
        told = json.loads(sql(cluster, "--json", "\\regions SELECT * FROM music").stdout)
        assert told["regions"][1]["items"] is None and told["regions"][1]["error"]
        done = sql(cluster, "--region", EU, "SELECT * FROM music")
        assert done.returncode == 1 and "connection refused" in done.stderr
    finally:
        cluster.heal()


# MARK: At a terminal


@pytest.fixture
def terminal(cluster, tmp_path):
    terminal = Terminal(cluster, tmp_path)
    try:
        terminal.press(shlex.join([str(BINARY), "sql"]), "Enter")
        terminal.shows("\\? for help", "us-east-1>")
        yield terminal
    finally:
        terminal.close()


def test_names_are_completed_and_lines_remembered(cluster, terminal):
    terminal.press("SELECT * FROM mu", "Tab")
    terminal.shows("us-east-1> SELECT * FROM music")
    terminal.press("WHERE pk = 'none'", "Enter")
    terminal.shows("…>")
    terminal.press("AND sk = 'a", "Enter")
    terminal.shows("'>")
    terminal.press("b';", "Enter")
    terminal.shows("0 items")
    wait_until(lambda: "-icanon" in terminal.settings[0], what="the next line being read")
    terminal.press("C-d")
    wait_until(lambda: terminal.text.rstrip().endswith("\n$"), what="the shell's prompt")
    terminal.press("clear; " + shlex.join([str(BINARY), "sql"]), "Enter")
    wait_until(lambda: "0 items" not in terminal.text, what="a clear screen")
    terminal.shows("\\? for help", "us-east-1>")
    terminal.press("Up")
    terminal.shows("us-east-1> SELECT * FROM music WHERE pk = 'none' AND sk = 'a\nb';")


@pytest.mark.parametrize("typed, completed", [
    ("SELECT * FROM mu", "SELECT * FROM music"), ("sel", "SELECT"),
    ("\\region e", "\\region eu-west-1"),
    ('SELECT * FROM "by-', 'SELECT * FROM "by-name"'), ("\\wat", "\\watch"),
    ('SELECT * FROM "by-name"."i', 'SELECT * FROM "by-name"."is-index"'),
    ('SELECT * FROM "by-name".', 'SELECT * FROM "by-name"."is-index"'),
    ("SELECT * FROM music WHERE p", "SELECT * FROM music WHERE pk"),
])
def test_tab_completes(cluster, terminal, typed, completed):
    if "by-name" not in cluster.client(US).list_tables()["TableNames"]:
        keys = [{"AttributeName": "pk", "KeyType": "HASH"}]
        cluster.client(US).create_table(
            TableName="by-name", BillingMode="PAY_PER_REQUEST", KeySchema=keys,
            AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
            GlobalSecondaryIndexes=[{
                "IndexName": "is-index", "KeySchema": keys,
                "Projection": {"ProjectionType": "ALL"}}])
    terminal.press(typed, "Tab")
    terminal.shows(f"us-east-1> {completed}")


def test_a_write_waits_for_its_end(cluster, terminal):
    assert sql(cluster, song("keep", 1, plays=10)).returncode == 0
    terminal.press("DELETE FROM music WHERE pk = 'keep' AND sk = '001'", "Enter")
    terminal.press("AND plays < 3;", "Enter")
    terminal.shows("The conditional request failed")


def test_control_c_drops_a_line_and_ends_a_watch(cluster, terminal):
    terminal.press("SELECT nonsense", "C-c")
    terminal.press("\\watch 100ms SELECT * FROM music WHERE pk = 'none'", "Enter")
    terminal.shows("every 100.0 ms", "0 items")
    terminal.press("C-c")
    terminal.press("\\region eu", "Enter")
    terminal.shows("eu-west-1>")


def test_long_answers_come_page_by_page_and_fit_the_screen(cluster, terminal):
    songs = ";\n".join(song("long", number, title="word " * 40) for number in range(60))
    assert sql(cluster, text=songs).returncode == 0
    terminal.press("SELECT * FROM music WHERE pk = 'long';", "Enter")
    text = terminal.shows("50 items", "\\more")
    assert "…" in text and all(len(line) <= 80 for line in text.splitlines())
    terminal.press("\\more", "Enter")
    terminal.shows("10 items")
