"""Which seeds are run next, and how many at once. No I/O, and only ranges: never lists of seeds."""
import collections

# Long beside the start of a process, and short enough to lose.
BATCH_SECONDS = 10
LAST_BATCH_SECONDS = 2
BATCH_SEEDS_MAX = 2000
GROWTH = 8
LOSSES_MAX = 3


class Span(collections.namedtuple("Span", "cell first last losses", defaults=[0])):
    """Seeds of one cell, and how many workers were lost over them."""

    @property
    def size(self):
        return self.last - self.first + 1


class Schedule:
    def __init__(self, spans):
        self.waiting = collections.deque(spans)
        self.left = sum(span.size for span in self.waiting)
        # For each cell: seeds and their seconds, of which the recent ones weigh most.
        self.seen = {}

    def take(self, width):
        """The next batch for one of so many workers. Cells take turns."""
        span = self.waiting.popleft()
        batch = span._replace(last=min(span.last, span.first + self._size(span, width) - 1))
        if batch.last < span.last:
            self.waiting.append(span._replace(first=batch.last + 1))
        self.left -= batch.size
        return batch

    def _size(self, span, width):
        # A suspect runs alone, so that its neighbours are not blamed.
        if span.losses or span.cell not in self.seen:
            return 1
        seeds, seconds = self.seen[span.cell]
        rate = seeds / max(seconds, 1e-3)
        # Batches grow with what is known; and shrink in the end, so that all workers end together.
        share = max(self.left / (2 * width), LAST_BATCH_SECONDS * rate) if width > 1 else self.left
        return max(1, int(min(BATCH_SECONDS * rate, GROWTH * seeds, share, BATCH_SEEDS_MAX)))

    def settle(self, batch, done, seconds, is_lost=False):
        """Takes back all but its first `done` seeds. Returns the seed that is given up, if one is."""
        if done:
            seeds, before = self.seen.get(batch.cell, (0, 0))
            self.seen[batch.cell] = 0.9 * seeds + done, 0.9 * before + seconds
        rest = batch._replace(first=batch.first + done, losses=batch.losses + is_lost)
        if rest.size and rest.losses == LOSSES_MAX:
            return rest.first
        if rest.size:
            self.waiting.appendleft(rest)
            self.left += rest.size
        return None
