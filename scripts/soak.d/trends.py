"""Whether what a process uses grows for ever.

The growth is the Theil–Sen slope: the median of the slopes between all pairs of samples of a
process. A saw's teeth, as of a database that collects writes and flushes them, cancel out, where a
straight line through all samples would follow the tooth that comes last.
"""
import collections

from figures import median

# From this length of a run on trends are judged.
JUDGED_SECONDS = 600
# The first minutes of each process are for warming up; what lived shorter after them says nothing.
WARM_UP_SECONDS = 150
LIFE_SECONDS_MIN = 200
LIFE_SAMPLES_MIN = 20
# More points are merged: all pairs of them are looked at.
POINTS_MAX = 150
SLOWDOWN_MAX = 1.5

# Growth is a finding when it is more than `hourly`, which would matter to a cluster that is left
# alone for a day, and has come to more than `noise`, which goes up and down by itself; what the run
# has before second `since` does not count.
Bound = collections.namedtuple("Bound", ["measure", "unit", "hourly", "noise", "since"], defaults=[0])
MB = 1_000_000

OTHERS = (Bound("descriptors", 1, hourly=10, noise=12), Bound("threads", 1, hourly=2, noise=2))
# What is stored grows until streams and the tokens of transactions begin to be forgotten.
STORED = Bound("stored", MB, hourly=20, noise=20, since=720)
# Disk use includes the journal's garbage and spare files, which come and go in segments of 4 MB.
DISK = Bound("disk", MB, hourly=30, noise=64, since=1500)
# All of a process's memory, with its caches. The longest warm-up is that of CloudWatch's metrics,
# which keep 15 minutes by the second.
MEMORY = Bound("memory", MB, hourly=2, noise=2, since=960)
# A node's allocator keeps what its database's caches have given back.
NODE = (MEMORY._replace(noise=4), Bound("kept", MB, hourly=10, noise=20), STORED, DISK, *OTHERS)
# Supervisor and gateway store nothing.
PLAIN = (MEMORY, Bound("kept", MB, hourly=10, noise=3), *OTHERS)


def bounds(name):
    return PLAIN if name in ("supervisor", "gateway") else NODE


def warm(lives, since):
    """The samples of each process that lived for long enough, without its warm-up and the run's."""
    rests = [
        [one for one in life if one.at >= max(life[0].at + WARM_UP_SECONDS, lives[0][0].at + since)]
        for life in lives]
    return [
        rest for rest in rests
        if len(rest) >= LIFE_SAMPLES_MIN and rest[-1].at - rest[0].at >= LIFE_SECONDS_MIN]


def points(samples, measure, size):
    """(time, value) of `size` samples in a row each, by their medians."""
    for start in range(0, len(samples) - size + 1, size):
        few = samples[start:start + size]
        yield median([one.at for one in few]), median([getattr(one, measure) for one in few])


def hourly_growth(lives, measure):
    """What one name's processes use more after an hour; only pairs within a process count."""
    size = 1 + sum(map(len, lives)) // POINTS_MAX
    slopes = []
    for life in lives:
        line = list(points(life, measure, size))
        slopes += [
            (later - earlier) / (end - start) * 3600
            for index, (start, earlier) in enumerate(line) for end, later in line[index + 1:]]
    return median(slopes)


def judged(name, lives):
    """What one name's processes use more after an hour, by measure; and where that is too much.

    A measure is in neither when none of them lived for long enough to tell.
    """
    growth, excess = {}, []
    for bound in bounds(name):
        if not (rests := warm(lives, bound.since)):
            continue
        hours = max(life[-1].at - life[0].at for life in rests) / 3600
        more = growth[bound.measure] = hourly_growth(rests, bound.measure)
        if more > bound.hourly * bound.unit and more * hours > bound.noise * bound.unit:
            excess.append(bound.measure)
    return growth, excess


def thirds(latencies):
    """Of (time, latency): the least in each third, since other work only ever adds; none of few."""
    size = len(latencies) // 3
    if not size:
        return []
    return [min(took for _, took in latencies[start:start + size]) for start in (0, size, 2 * size)]


def slows_down(thirds):
    """Whether latency rises from third to third, to more than `SLOWDOWN_MAX` times the first."""
    return bool(thirds) and thirds == sorted(thirds) and thirds[-1] > SLOWDOWN_MAX * thirds[0]


def told():
    """The bounds in words."""
    words = {"memory": "memory", "kept": "memory without caches", "stored": "data", "disk": "disk"}
    return ", ".join(
        f"{bound.hourly} MB of {words[bound.measure]}"
        if bound.unit == MB else f"{bound.hourly} {bound.measure}"
        for bound in NODE)
