"""Power cuts on a real file system, which discards all that the kernel has not written yet."""

import fcntl
import itertools
import os
import random
import struct
import subprocess
import threading
from contextlib import closing, suppress

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from conftest import Cluster, regions_text, wait_until

from durability.test_power_cuts import EU, US, kill_everything, pretend_reboot, write

pytestmark = pytest.mark.skipif(
    not os.access("/dev/loop-control", os.W_OK), reason="mounting an image needs root"
)

# From linux/ext4.h: stop all I/O at once, without writing data or the file system's journal.
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2
# Linux writes a dirty page after 30 s, so a page that arrives earlier was synced by Atoll.
BEFORE_WRITEBACK = 15
PAGE_BYTES = 4096


def split_into_pages(content):
    return (content[start : start + PAGE_BYTES] for start in range(0, len(content), PAGE_BYTES))


class ClusterOnImage(Cluster):
    """A cluster whose .atoll folder is an ext4 image."""

    def start(self, *options):
        self.image, self.root = self.directory / "disk.img", self.directory / ".atoll"
        if not self.image.exists():
            self.root.mkdir()
            subprocess.check_call(["mkfs.ext4", "-q", "-b", str(PAGE_BYTES), self.image, "512M"])
            self.mount()
        super().start(*options)

    def mount(self):
        subprocess.check_call(["mount", "-o", "loop,noinit_itable", self.image, self.root])

    def close(self):
        self.stop()
        subprocess.call(["umount", "--lazy", self.root])
        super().close()

    def cut_power(self):
        self.expect_errors()
        if self.process.poll() is None:
            kill_everything(self)
        descriptor = os.open(self.root, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(descriptor)
        # The last threads of a killed process can hold their files a little longer.
        wait_until(lambda: subprocess.call(["umount", self.root], stderr=subprocess.DEVNULL) == 0)
        self.mount()
        pretend_reboot(self)

    def pages_on_disk(self):
        """The distinct pages that have reached the sparse image."""
        pages, end = set(), 0
        with open(self.image, "rb", buffering=0) as file, suppress(OSError):
            # The search for data fails at the end of the file.
            while True:
                start = file.seek(end, os.SEEK_DATA)
                end = file.seek(start, os.SEEK_HOLE)
                pages.update(split_into_pages(os.pread(file.fileno(), end - start, start)))
        return pages

    def own_files(self):
        paths = [*self.cluster_directory.glob("*"), *self.cluster_directory.glob("services/*")]
        files = [path for path in paths if path.is_file() and path.suffix != ".log"]
        return {path.name: path.read_bytes() for path in files}


def test_no_acknowledged_write_is_lost_by_default():
    seed = int(os.environ.get("ATOLL_SEED") or random.getrandbits(32))
    print(f"ATOLL_SEED={seed}")
    draw, acknowledged = random.Random(seed), set()

    def write_until_the_cut(client, prefix):
        for number in itertools.count():
            try:
                client.put_item(TableName="orders", Item={"pk": {"S": f"{prefix}-{number}"}})
                acknowledged.add(f"{prefix}-{number}")
            except (BotoCoreError, ClientError):
                return

    with closing(ClusterOnImage(text=regions_text(US, EU, nodes=3))) as cluster:
        cluster.create_table("orders", US, regions=[EU])
        for cut in range(2):
            writers = [
                threading.Thread(
                    target=write_until_the_cut,
                    args=(cluster.client(region, retries=0), f"{cut}-{region}"),
                    daemon=True,
                )
                for region in (US, EU)
            ]
            goal = len(acknowledged) + draw.randint(1, 300)
            for writer in writers:
                writer.start()
            wait_until(lambda goal=goal: len(acknowledged) >= goal, 60)
            cluster.cut_power()
            for writer in writers:
                writer.join()
            cluster.start()
            cluster.converged("orders")
            for region in (US, EU):
                assert acknowledged <= set(cluster.items("orders", region))


def test_process_keeps_a_table_that_was_just_created():
    with closing(ClusterOnImage(text=regions_text(US, durability="process"))) as cluster:
        cluster.client(US).create_table(
            TableName="orders",
            BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        )
        cluster.cut_power()
        cluster.start("--repair")
        assert cluster.client(US).list_tables()["TableNames"] == ["orders"]


def test_process_loses_nothing_and_needs_no_repair_once_it_is_idle():
    with closing(ClusterOnImage(text=regions_text(US, EU, durability="process"))) as cluster:
        cluster.create_table("orders", US, regions=[EU])
        keys = write(cluster, US, "old")
        cluster.converged("orders")
        home = cluster.cluster_directory

        def written_pages():
            files = [home / "turns", *home.glob("nodes/*/data/journal/*.log")]
            pages = {page for file in files for page in split_into_pages(file.read_bytes())}
            return pages - {bytes(PAGE_BYTES)}

        def is_synced():
            on_disk = cluster.pages_on_disk()
            return written_pages() <= on_disk

        wait_until(is_synced, BEFORE_WRITEBACK, "the background sync")
        cluster.cut_power()
        cluster.start()
        assert set(cluster.items("orders", US)) == set(cluster.items("orders", EU)) == keys


@pytest.mark.parametrize("durability", ["process", "disk"])
def test_the_files_of_a_stopped_cluster_are_whole(durability):
    with closing(ClusterOnImage(text=regions_text(US, durability=durability))) as cluster:
        cluster.create_table("orders", US)
        keys = write(cluster, US, "old")
        cluster.client(US, service="kms").create_key()
        cluster.stop()
        before = cluster.own_files()
        assert {"topology.yaml", "cluster.json", "charter"} < set(before)
        cluster.cut_power()
        assert cluster.own_files() == before
        cluster.start()
        assert set(cluster.items("orders", US)) == keys
