"""The pytest plugin: options, fixtures, and what happens around each test."""
import contextlib
import time

import pytest

from .atoll import Atoll
from .program import AtollError
from .story import tell

CLUSTER = pytest.StashKey()
VARIABLES = pytest.StashKey()


def pytest_addoption(parser):
    about = "topology of the cluster: a name or a file (default: three-regions)"
    parser.getgroup("atoll").addoption("--atoll-topology", metavar="TOPOLOGY", help=about)
    parser.addini("atoll_topology", about, default="three-regions")


def pytest_configure(config):
    config.stash[CLUSTER] = None
    config.stash[VARIABLES] = pytest.MonkeyPatch()
    config.addinivalue_line(
        "markers", "atoll_table(keys, regions, …): configure the test's table, as in atoll.table()")
    config.addinivalue_line(
        "markers", "atoll_snapshot(name or file, trust): load this snapshot before the test")


def pytest_collection_modifyitems(items):
    """A test that begins with a snapshot uses the cluster, whether it asks for it or not."""
    for item in items:
        if item.get_closest_marker("atoll_snapshot") and "atoll" not in names(item):
            item.fixturenames = [*names(item), "atoll"]


@pytest.fixture(scope="session")
def atoll(request, tmp_path_factory):
    """A multi-region cluster shared by the whole test session."""
    config = request.config
    with plainly(), on_terminal(config):
        cluster = Atoll(tmp_path_factory.mktemp("atoll"), topology(config))
    config.stash[CLUSTER] = cluster
    cluster.expect_tables([
        asked(item) for item in request.session.items if "atoll_table" in names(item)])
    begin(config, cluster)
    yield cluster
    config.stash[CLUSTER] = None
    cluster.stop()


@pytest.fixture(autouse=True)
def _atoll_snapshot(request):
    """After fixtures of wider scopes, which may save it; before those of the test."""
    if marker := request.node.get_closest_marker("atoll_snapshot"):
        cluster = request.getfixturevalue("atoll")
        with plainly():
            cluster.load(*(beside(request.config, name) for name in marker.args), **marker.kwargs)


@pytest.fixture
def atoll_table(atoll, request):
    """The name of a new table for this test; by default it has key pk and is in all regions."""
    with plainly():
        arguments, options = asked(request.node)
        table = atoll.table(*arguments, **options)
    yield table
    atoll.tables.delete(table)


def asked(item):
    """What a test wants its table to be like: the arguments of `atoll.table`."""
    marker = item.get_closest_marker("atoll_table")
    return (marker.args, marker.kwargs) if marker else ((), {})


def names(item):
    """The fixtures of a test; a doctest has none."""
    return getattr(item, "fixturenames", ())


@contextlib.contextmanager
def plainly():
    """Shows what Atoll says, and nothing of this package."""
    try:
        yield
    except AtollError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


def on_terminal(config):
    """Lets everything be seen that is printed: the first start may build for minutes."""
    capture = config.pluginmanager.getplugin("capturemanager")
    return capture.global_and_fixture_disabled() if capture else contextlib.nullcontext()


def topology(config):
    return beside(config, config.getoption("atoll_topology") or config.getini("atoll_topology"))


def beside(config, name):
    """As asked for; a file lies beside pytest's settings."""
    path = config.rootpath / name
    return str(path) if path.is_file() else name


def cluster_of(item):
    """The cluster, once it runs, of a test that uses it."""
    return item.config.stash[CLUSTER] if "atoll" in names(item) else None


def begin(config, cluster):
    """Programs find the cluster by their environment."""
    cluster.since = time.time()
    for name, value in cluster.environment().items():
        config.stash[VARIABLES].setenv(name, value)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    """Tests that do not use the cluster keep their environment: they may have another DynamoDB."""
    if cluster := cluster_of(item):
        begin(item.config, cluster)
    yield
    item.config.stash[VARIABLES].undo()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item):
    """What a test leaves broken heals before its fixtures tidy up."""
    if cluster := cluster_of(item):
        item.addfinalizer(cluster.heal_leftovers)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    cluster = cluster_of(item)
    if report.failed and cluster:
        failed_at = vars(call.excinfo.value).get("raised_at", call.stop)
        if story := tell(cluster, failed_at):
            report.sections.append(("Atoll events (seconds since the test started)", story))
