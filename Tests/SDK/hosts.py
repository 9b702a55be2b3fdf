"""Several hosts on this machine: network namespaces with clocks of their own, joined by a switch.

Each namespace is held by a process that ends with the tests, so nothing is left of any. Run as a
program, this file is a long cable: `hosts.py TAP TAP SECONDS`.
"""
import collections
import fcntl
import os
import select
import struct
import subprocess
import sys
import time
from preloading import fake_time


def run(*command, **options):
    done = subprocess.run([*map(str, command)], capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command}: {done.stderr}"
    return done.stdout


class Namespace:
    """A process that does nothing but have a network, and a monotonic clock that is `uptime` ahead."""

    def __init__(self, uptime=0):
        self.holder = subprocess.Popen(
            ["unshare", "--net", "--time", "--monotonic", str(uptime), "--fork",
             "sh", "-c", "echo $$; exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        )
        self.pid = int(self.holder.stdout.readline())
        self.run("ip", "link", "set", "lo", "up")

    def inside(self, *command):
        return ["nsenter", "--target", str(self.pid), "--net", "--time", *map(str, command)]

    def run(self, *command, **options):
        return run(*self.inside(*command), **options)

    def close(self):
        self.holder.communicate()


class Host(Namespace):
    """A machine at `address` whose time of day is `wrong_by` seconds off."""

    def __init__(self, address, uptime, wrong_by):
        super().__init__(uptime)
        self.address = address
        self.environment = {}
        if wrong_by:
            self.environment = {**fake_time(f"{wrong_by:+}s"), "FAKETIME_DONT_FAKE_MONOTONIC": "1"}

    def cut(self, other=None):
        """From now on what passes between it and another host, or all, vanishes: nothing is refused."""
        far = other.address if other else "!= { 127.0.0.1, %s }" % self.address
        rules = "".join(
            f"chain {hook} {{ type filter hook {hook} priority 0; ip {end} {far} drop; }}\n"
            for hook, end in (("input", "saddr"), ("output", "daddr"))
        )
        self.run("nft", "-f", "-", input=f"table inet cut {{\n{rules}}}\n")

    def mend(self):
        self.run("nft", "flush", "ruleset")


class Network:
    """A switch with this machine at `.1` of a network that is kept for benchmarks (RFC 2544)."""

    def __init__(self, number):
        self.prefix, self.name = f"198.18.{number}", f"atoll{number}"
        self.hosts, self.cables = [], []
        self.switch = Namespace()
        self.switch.run("ip", "link", "add", "switch", "up", "type", "bridge")
        run("ip", "link", "add", self.name, "up", "type", "veth",
            "peer", "name", "here", "netns", self.switch.pid)
        run("ip", "address", "add", f"{self.prefix}.1/24", "dev", self.name)
        self.switch.run("ip", "link", "set", "here", "master", "switch", "up")

    def add(self, uptime=0, wrong_by=0, distance=0):
        """Another host, `distance` seconds from the switch each way."""
        number = len(self.hosts) + 2
        host, port = Host(f"{self.prefix}.{number}", uptime, wrong_by), f"port{number}"
        self.hosts.append(host)
        if distance:
            # Not every kernel has netem. A cable that waits for a processor would be longer.
            cable = subprocess.Popen(
                self.switch.inside("nice", "-n", "-10", sys.executable, __file__, port, "eth0", distance),
                stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            )
            self.cables.append(cable)
            assert cable.stdout.readline()
        else:
            self.switch.run("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0")
        self.switch.run("ip", "link", "set", "eth0", "netns", host.pid)
        self.switch.run("ip", "link", "set", port, "master", "switch", "up")
        host.run("ip", "address", "add", f"{host.address}/24", "dev", "eth0")
        host.run("ip", "link", "set", "eth0", "up")
        return host

    def close(self):
        # The kernel takes its time with a namespace, and the name may be wanted again.
        run("ip", "link", "delete", self.name)
        for cable in self.cables:
            cable.communicate()
        for namespace in [*self.hosts, self.switch]:
            namespace.close()


def tap(name):
    tunsetiff, tap_without_header = 0x400454CA, 0x1002
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, tunsetiff, struct.pack("16sH22x", name.encode(), tap_without_header))
    return device


def carry(one, other, delay):
    """Hands each frame to the other end `delay` later, until standard input closes."""
    ends = {one: other, other: one}
    under_way = collections.deque()
    print("plugged in", flush=True)
    while True:
        wait = max(0, under_way[0][0] - time.monotonic()) if under_way else None
        for end in select.select([0, *ends], [], [], wait)[0]:
            if end == 0:
                return
            under_way.append((time.monotonic() + delay, ends[end], os.read(end, 65536)))
        while under_way and under_way[0][0] <= time.monotonic():
            _, end, frame = under_way.popleft()
            try:
                os.write(end, frame)
            except OSError:
                pass  # That end is not up yet.


if __name__ == "__main__":
    carry(tap(sys.argv[1]), tap(sys.argv[2]), float(sys.argv[3]))
