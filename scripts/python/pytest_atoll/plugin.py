"""The pytest plugin: options, fixtures, and what happens around each test."""
import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import time

import pytest

from . import credentials, explore, like, options, project, redirect
from .atoll import Atoll
from .attached import AttachedAtoll
from .confinement import Confinement
from .environment import DUMMY_KEY
from .moto_regions import FIXTURE_REGIONS, MotoRegions
from .notices import OWN_CLUSTER, Notices
from .program import AtollError
from .story import tell
from .suite import OTHER_ENDPOINTS, Suite

CLUSTER = pytest.StashKey()
CONFINEMENT = pytest.StashKey()
VARIABLES = pytest.StashKey()
NOTICES = pytest.StashKey()
SUITE = pytest.StashKey()
SUITE_TOPOLOGY = str(pathlib.Path(__file__).with_name("suite.yaml"))
MOTO_TOPOLOGY = str(pathlib.Path(__file__).with_name("moto.yaml"))


def pytest_addoption(parser):
    options.add(parser)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config, parser, args):
    """Prepares the run before conftest.py is imported, because that may create clients."""
    chosen = early_config.known_args_namespace
    for name in options.unclaimed_aliases(parser, args).values():
        setattr(chosen, name, True)
    prepare(early_config, chosen, args)


@pytest.hookimpl(hookwrapper=True, specname="pytest_load_initial_conftests")
def pytest_add_aliases(parser, args):
    """Defines the short options last, so that they cannot clash with those of conftest.py."""
    yield
    for alias, name in options.unclaimed_aliases(parser, args).items():
        parser.getgroup("atoll").addoption(alias, action="store_true", dest=name)


def prepare(config, chosen, args):
    """Applies --atoll and --atoll-explore, which last for the whole run."""
    options.check(chosen)
    config.stash[NOTICES] = Notices()
    config.pluginmanager.register(config.stash[NOTICES], "atoll-notices")
    confinement = config.stash[CONFINEMENT] = Confinement()
    config.pluginmanager.register(confinement, "atoll-confinement")
    config.add_cleanup(confinement.close)
    if explore.VARIABLE in os.environ:
        try:
            like.check_parent(chosen, "explore")
        except AtollError as error:
            raise pytest.UsageError(str(error)) from None
        return explore.install(config, args, chosen.atoll_keep_endpoint or [])
    if chosen.atoll_explore:
        with on_terminal(config):
            try:
                raise SystemExit(explore.start_command(chosen.atoll_like))
            except AtollError as error:
                raise pytest.UsageError(str(error)) from None
    if not (chosen.atoll or chosen.atoll_like):
        return
    directory = pathlib.Path(tempfile.mkdtemp(prefix="pytest-atoll-"))
    config.add_cleanup(lambda: shutil.rmtree(directory, ignore_errors=True))
    try:
        if not chosen.atoll_keep_credentials:
            confinement.enter()
        start_suite(config, chosen, directory)
    except AtollError as error:
        raise pytest.UsageError(str(error)) from None


def start_suite(config, chosen, directory):
    default = MOTO_TOPOLOGY if like.name(chosen) == like.MOTO else SUITE_TOPOLOGY
    name = topology(config, chosen, default)
    # A suite that is written for an emulator expects a cluster without tables.
    own_file = None if like.name(chosen) else project.find_file(config)
    if running := like.running_cluster(chosen, name != default):
        cluster = AttachedAtoll(running)
    else:
        if os.environ.get(like.EXEC_VARIABLE):
            config.stash[NOTICES].warnings.append(OWN_CLUSTER)
        started = own_file if own_file and name == default else name
        file = with_ttl_sweep(started, chosen.atoll_ttl_sweep, directory)
        with on_terminal(config):
            cluster = Atoll(
                directory, file, not chosen.atoll_no_immediate,
                ["--instant", *like.up_options(chosen), *credential_options(chosen)],
                redirect.import_botocore)
        config.add_cleanup(cluster.stop)
    if name == default and not own_file and not (running and os.environ.get(like.EXEC_VARIABLE)):
        cluster.region_limit = 3
        if name == MOTO_TOPOLOGY:
            cluster._listed_regions = FIXTURE_REGIONS
            config.pluginmanager.register(MotoRegions(cluster), "atoll-moto-regions")
    confinement = config.stash[CONFINEMENT]
    confinement.endpoint = cluster.endpoint
    cluster.keeps_credentials = chosen.atoll_keep_credentials
    if not chosen.atoll_keep_credentials:
        credentials.set_default_region(confinement.directory, cluster.regions[0])
    config.stash[SUITE] = Suite(cluster, config.stash[NOTICES], chosen)
    config.stash[SUITE].install(config)


def credential_options(chosen):
    """The options of `atoll up` that decide on the credentials of its triggers."""
    return ["--keep-credentials"] if chosen.atoll_keep_credentials else []


def with_ttl_sweep(name, period, directory):
    """Returns the topology to start: a copy of the default one if --atoll-ttl-sweep is given."""
    if period is None:
        return name
    if name not in (SUITE_TOPOLOGY, MOTO_TOPOLOGY):
        raise AtollError(
            f"--atoll-ttl-sweep applies only to the default topology; set ttl-sweep in {name}")
    copy = directory / "suite.yaml"
    copy.write_text(f"{pathlib.Path(name).read_text()}ttl-sweep: {json.dumps(period)}\n")
    return str(copy)


def pytest_configure(config):
    # A plugin that conftest.py loads has missed the earlier hook.
    if NOTICES not in config.stash:
        prepare(config, config.option, [])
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
    # A test may ask for this fixture only while it runs.
    confine(config)
    suite = config.stash.get(SUITE, None)
    cluster = suite.cluster if suite else start(config, tmp_path_factory.mktemp("atoll"))
    config.stash[CLUSTER] = cluster
    config.stash[CONFINEMENT].endpoint = cluster.endpoint
    cluster.expect_tables([
        asked(item) for item in request.session.items if "atoll_table" in names(item)])
    begin(config, cluster)
    yield cluster
    config.stash[CLUSTER] = None
    if not suite:
        cluster.stop()


def start(config, directory):
    """Starts the fixtures' cluster in a run without --atoll."""
    chosen = config.option
    with plainly(), on_terminal(config):
        name = topology(config, chosen, project.find_file(config) or "three-regions")
        return Atoll(directory, name, chosen.atoll_immediate, credential_options(chosen))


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


def topology(config, chosen, default):
    return beside(config, chosen.atoll_topology or config.getini("atoll_topology") or default)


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
    project.leave_development_cluster(config.stash[VARIABLES], cluster.endpoint)
    for name, value in cluster.environment().items():
        if name in OTHER_ENDPOINTS or SUITE not in config.stash and name not in DUMMY_KEY:
            config.stash[VARIABLES].setenv(name, value)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    """Tests that do not use the cluster keep their environment: they may have another DynamoDB."""
    if cluster := cluster_of(item):
        begin(item.config, cluster)
    confinement = item.config.stash[CONFINEMENT]
    depth = confinement.depth
    yield
    item.config.stash[VARIABLES].undo()
    confinement.leave(to_depth=depth)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    """A test that uses the cluster does not reach AWS, and neither do its fixtures."""
    if "atoll" in names(item):
        confine(item.config)


def confine(config):
    """Lasts until the end of the running test."""
    if not config.option.atoll_keep_credentials:
        with plainly():
            config.stash[CONFINEMENT].enter()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item):
    """What a test leaves broken heals before its fixtures tidy up."""
    if cluster := cluster_of(item):
        item.addfinalizer(cluster.heal_leftovers)


@pytest.hookimpl(trylast=True, specname="pytest_runtest_call")
def pytest_check_hits(item):
    """Runs after the test's body, unless that has failed."""
    __tracebackhide__ = True
    if cluster := cluster_of(item):
        cluster.check_hits()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    cluster = cluster_of(item)
    # A strict xfail that passes is a failure without an exception.
    if report.failed and cluster and call.excinfo:
        failed_at = vars(call.excinfo.value).get("raised_at", call.stop)
        if story := tell(cluster, failed_at):
            report.sections.append(("Atoll events (seconds since the test started)", story))
