"""Each way in which a skipping clock could lie is either handled or voids the run."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import sys

import pytest
from conftest import BINARY, ROOT, is_running, wait_until

VOID = 125
CREDENTIALS = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
REGION = {"AWS_REGION": "us-east-1", "AWS_DEFAULT_REGION": "us-east-1"}
IMPORTS = "import json, os, select, signal, socket, struct, subprocess, sys, threading, time\n"
HEADERS = """
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>
#include "clock_page.h"
"""


def on_clock(*command):
    variables = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return subprocess.run(
        [BINARY, "skipping-clock", *command],
        env=variables | CREDENTIALS | REGION,
        capture_output=True,
        text=True,
        timeout=240,
        check=False,
    )


def python(code, *arguments):
    return on_clock(sys.executable, "-c", IMPORTS + code, *arguments)


def result(done):
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def compile_c(place, body, *options):
    source = f"{HEADERS}int main(void) {{ {body} }}"
    include = f"-I{ROOT}/Sources/CShims/CClock/include"
    command = ["gcc", "-x", "c", "-", include, "-o", place / "program", *options]
    subprocess.run(command, input=source, text=True, check=True)
    return place / "program"


@contextlib.contextmanager
def busy_loops(count):
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def test_a_day_passes_for_every_process_and_the_exit_status_is_kept():
    done = on_clock("sh", "-c", "date +%s; sleep 86400; date +%s; exit 3")
    before, after = map(int, done.stdout.split())
    assert done.returncode == 3 and 86400 <= after - before < 86410


def test_no_jump_overtakes_a_message_beside_busy_loops():
    """A token goes around a ring of processes, and any jump would last a minute."""
    ring = """
server = socket.create_server(("127.0.0.1", 0))
links = [(socket.create_connection(server.getsockname()), server.accept()[0]) for _ in range(5)]
for index in range(4):
    if os.fork() == 0:
        links[index][1].settimeout(60 if index % 2 else None)
        while True:
            links[index + 1][0].send(links[index][1].recv(1))
start = time.monotonic()
for _ in range(2000):
    links[0][0].send(b"x")
    links[4][1].recv(1)
print(time.monotonic() - start)
"""
    with busy_loops(2):
        assert result(python(ring)) < 50


def test_small_writes_are_not_held_for_an_acknowledgement():
    code = """
server = socket.create_server(("127.0.0.1", 0))
client, peer = socket.create_connection(server.getsockname()), server.accept()[0]
client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 0)
peer.settimeout(60)
for _ in range(100):
    client.send(b"a"), client.send(b"b")
    peer.send(peer.recv(1) + peer.recv(1))
    client.recv(2)
print("true")
"""
    assert result(python(code))


def test_keep_alive_ends_no_connection_to_a_frozen_process():
    code = """
server = socket.create_server(("127.0.0.1", 0))
client = socket.create_connection(server.getsockname())
client.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT):
    client.setsockopt(socket.IPPROTO_TCP, option, 1)
if (child := os.fork()) == 0:
    time.sleep(10)
    server.accept()[0].send(b"x")
    os._exit(0)
time.sleep(1)
start = time.monotonic()
os.kill(child, signal.SIGSTOP)
is_silent = select.select([client], [], [], 600)[0] == []
os.kill(child, signal.SIGCONT)
print(json.dumps([is_silent, client.recv(1).decode(), (time.monotonic() - start) // 10]))
"""
    assert result(python(code)) == [True, "x", 60]


@pytest.mark.parametrize("timeout", [None, 3600])
def test_the_kernel_gets_real_time_to_repeat_a_connection_attempt(timeout):
    code = f"""
server = socket.create_server(("127.0.0.1", 0), backlog=0)
filler = socket.create_connection(server.getsockname())
threading.Timer(0.5, server.accept).start()
threading.Thread(target=time.sleep, args=[3600], daemon=True).start()
start = time.monotonic()
socket.create_connection(server.getsockname(), {timeout})
print(time.monotonic() - start)
"""
    assert 0.5 < result(python(code)) < 600


@pytest.mark.parametrize(("timeout", "status"), [(100, 0), (3600, VOID)])
def test_connecting_to_a_frozen_server_skips_until_the_kernel_would_give_up(timeout, status):
    code = f"""
server = socket.socket()
server.bind(("127.0.0.1", 0))
if (child := os.fork()) == 0:
    server.listen(0)
    os.kill(os.getpid(), signal.SIGSTOP)
os.waitpid(child, os.WUNTRACED)
clients = [socket.socket() for _ in range(4)]
clients[0].connect(server.getsockname())
for client in clients[1:]:
    client.settimeout({timeout})
    assert client.connect_ex(server.getsockname()) != 0
    client.close()
"""
    # In real time, the three attempts would exceed the test's timeout.
    done = python(code)
    assert done.returncode == status and ("kernel timer" in done.stderr) == (status == VOID)


def test_files_get_virtual_times(tmp_path):
    code = """
time.sleep(3600)
# The correction has an entry for every 4 ms, and the kernel's own time is up to a tick old.
while time.process_time() < 0.2:
    pass
open(sys.argv[1], "w").close()
while time.process_time() < 0.3:
    pass
time.sleep(600)
print(time.time() - os.stat(sys.argv[1]).st_mtime)
"""
    assert 600 <= result(python(code, tmp_path / "lease")) < 660


def test_every_way_to_read_a_clock_shows_the_skipped_time():
    code = """
import ctypes
def call(library, name, *arguments):
    fields = (ctypes.c_long * 16)()
    getattr(ctypes.CDLL(library), name)(*arguments, fields)
    return fields[0]
def read():
    # Java 11 takes clock_gettime from librt, as ctypes does here.
    own = call("librt.so.1", "clock_gettime", time.CLOCK_MONOTONIC)
    return own, call("libc.so.6", "sysinfo"), os.times().elapsed
before = read()
ctypes.CDLL("libc.so.6").sleep(3605)
print(json.dumps([(after - first) // 10 for first, after in zip(before, read())]))
"""
    assert result(python(code)) == [360] * 3


def test_a_lookup_of_the_next_function_still_starts_from_its_caller(tmp_path):
    """Other preloaded libraries depend on that, and so must find the clock's hook."""
    body = """
    void *dlsym(void *, const char *);
    printf("%d", dlsym((void *)-1, "clock_gettime") == dlsym(NULL, "clock_gettime"));"""
    assert result(on_clock(compile_c(tmp_path, body))) == 1


def test_no_jump_overtakes_a_released_lock():
    """A token goes around threads and processes that wait for semaphores."""
    code = """
import multiprocessing
locks = [threading.Semaphore(0), multiprocessing.Semaphore(0), multiprocessing.Semaphore(0)]
locks.append(threading.Semaphore(0))
def relay(index):
    while locks[index].acquire(True, 60 if index else None):
        locks[index + 1].release()
if os.fork() == 0:
    threading.Thread(target=relay, args=[1]).start()
    time.sleep(3600)
for index in (0, 2):
    threading.Thread(target=relay, args=[index], daemon=True).start()
start = time.monotonic()
for _ in range(1000):
    locks[0].release()
    locks[3].acquire()
print(time.monotonic() - start)
"""
    with busy_loops(2):
        assert result(python(code)) < 50


def test_a_jump_reads_nothing_about_the_threads_that_stay_asleep():
    code = """
def count_reads():
    with open(f"/proc/{os.getppid()}/io") as file:
        return int(file.read().split("syscr:")[1].split()[0])
for _ in range(500):
    threading.Thread(target=threading.Event().wait, daemon=True).start()
time.sleep(1)
before = count_reads()
for _ in range(200):
    time.sleep(1)
print((count_reads() - before) / 200)
"""
    assert result(python(code)) < 250


def test_a_timer_descriptor_repeats(tmp_path):
    body = """
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    time_t start = time(NULL);
    timerfd_settime(timer, 0, &(struct itimerspec){{100}, {1000}}, NULL);
    uint64_t total = 0, count;
    while (total < 3 && read(timer, &count, 8) == 8) total += count;
    printf("%ld", (time(NULL) - start) / 10);"""
    assert result(on_clock(compile_c(tmp_path, body))) == 120


def test_a_slow_reader_of_the_output_stops_the_clock():
    code = """
threading.Thread(target=time.sleep, args=[3600], daemon=True).start()
start = time.monotonic()
os.write(1, b" " * 200_000)
print(time.monotonic() - start)
"""
    command = [BINARY, "skipping-clock", sys.executable, "-c", IMPORTS + code]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        output = process.stdout.raw.read(1)
        # The writer is blocked for as long as this takes.
        subprocess.run([sys.executable, "-c", "import unittest"], check=True)
        assert float(output + process.stdout.read()) < 600


ESCAPES = {
    "static": ("sleep(20);", ["-static"], "cannot load the clock's library"),
    "raw-timeout": (
        "syscall(SYS_nanosleep, &(struct timespec){600}, NULL);",
        [],
        "gives the kernel a timeout directly",
    ),
    "timed-lock": (
        "pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; pthread_mutex_lock(&lock);"
        "pthread_mutex_timedlock(&lock, &(struct timespec){time(NULL) + 600});",
        [],
        "gives the kernel a timeout directly",
    ),
    "socket-timeout": (
        "struct timeval limit = {20};"
        "setsockopt(socket(AF_INET, SOCK_STREAM, 0), SOL_SOCKET, SO_RCVTIMEO, &limit, 16);",
        [],
        "sets a socket timeout",
    ),
    "timer-thread": (
        "timer_t id; timer_create(CLOCK_REALTIME, &(struct sigevent){.sigev_notify = SIGEV_NONE},"
        " &id);",
        [],
        "depends on a kernel timer",
    ),
    "uptime": ('fopen("/proc/uptime", "r");', [], "reads /proc/uptime"),
    "signal-handler": ("signal(SIGURG, exit);", [], "handles or blocks SIGURG"),
    "blocked-signal": (
        "syscall(SYS_rt_sigprocmask, SIG_BLOCK, &(long){-1}, NULL, 8);"
        "pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; pthread_mutex_lock(&lock);"
        "pthread_cond_t never = PTHREAD_COND_INITIALIZER;"
        "pthread_cond_timedwait(&never, &lock, &(struct timespec){time(NULL) + 600});",
        [],
        "handles or blocks SIGURG",
    ),
    # The program does what a mistaken controller would: it records a jump past a waiting message.
    "late-message": (
        """
        int file = open(getenv(ATOLL_CLOCK_PAGE_VARIABLE), O_RDWR);
        atoll_clock_page *page = mmap(0, sizeof *page, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
        page->threads[getpid()].checks_messages = true;
        int server = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
        struct sockaddr_in at = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
        bind(server, (void *)&at, sizeof at), listen(server, 1);
        getsockname(server, (void *)&at, &(socklen_t){sizeof at});
        connect(client, (void *)&at, sizeof at);
        int peer = accept(server, NULL, NULL), set = epoll_create1(0);
        struct epoll_event event = {EPOLLIN, {.fd = peer}};
        write(client, "x", 1);
        while (clock() < CLOCKS_PER_SEC / 10) {}
        if (fork() == 0) _exit(sleep(10) + epoll_ctl(set, EPOLL_CTL_ADD, peer, &event));
        epoll_wait(set, &event, 1, -1);""",
        [],
        "only after the clock had jumped",
    ),
}


@pytest.mark.parametrize("name", ESCAPES)
def test_an_escape_voids_the_run_and_names_the_process(tmp_path, name):
    body, options, message = ESCAPES[name]
    program = compile_c(tmp_path, body, *options)
    # The shell has the library, which must not count for the program that replaces it.
    done = on_clock("sh", "-c", f"exec {program}")
    assert done.returncode == VOID and message in done.stderr and str(program) in done.stderr


@pytest.mark.parametrize("family", [socket.AF_INET, socket.AF_UNIX])
def test_a_server_outside_the_run_voids_it(tmp_path, family):
    with socket.socket(family) as mock:
        mock.bind(("127.0.0.1", 0) if family == socket.AF_INET else str(tmp_path / "mock"))
        connect = f"socket.socket({int(family)}).connect_ex({mock.getsockname()!r})"
        assert python(connect).returncode == 0, "a refused connection is no escape"
        mock.listen()
        done = python(connect)
    assert done.returncode == VOID and "connects to a server outside the run" in done.stderr


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_no_process_outlives_the_controller(number):
    sleeper = IMPORTS + "print(os.getpid(), flush=True)\nwhile True: time.sleep(60)"
    script = 'setsid "$0" -c "$1" & wait'
    command = [BINARY, "skipping-clock", "sh", "-c", script, sys.executable, sleeper]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as controller:
        daemon = int(controller.stdout.readline())
        controller.send_signal(number)
    wait_until(lambda: not is_running(daemon), 60)
