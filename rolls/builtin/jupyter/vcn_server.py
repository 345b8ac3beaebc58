"""An extension of Jupyter's server: it counts quiet work as activity, and says why a kernel was killed."""
import getpass
import os
import signal
import time
import weakref
from datetime import datetime, timezone
from pathlib import Path
from typing import NamedTuple

from jupyter_client import KernelManager
from jupyter_server.serverapp import ServerApp
from jupyter_server.services.kernels.connection.channels import ZMQChannelsWebsocketConnection
from tornado.ioloop import PeriodicCallback

CGROUPS = Path("/sys/fs/cgroup")
NOTES = Path("/run/vcn-slices")
# The least part of a core that counts as work. Idle shells and kernels, Slurm and ssh stay far below it.
BUSY_CORES = 0.01
SAMPLE_SECONDS_MAX = 60
# A shell between the server and a kernel reports the second.
KILLED_STATUSES = (-signal.SIGKILL, 128 + signal.SIGKILL)

REMEDY_IN_JOB = (
    "Shut down other kernels, or load less data at once. For more memory, save your work, "
    "stop this notebook on the cluster's page, and start it again with a larger Memory."
)
REMEDY_ON_FRONTEND = (
    "Shut down other kernels, or load less data at once. For more memory, choose Notebook on a worker "
    "if the cluster's page offers it, or ask the cluster's owner for a larger frontend."
)

Header = dict[str, object]


def read(path: Path) -> str:
    """Return the text of a file, or nothing if it cannot be read."""
    try:
        return path.read_text()
    except OSError:
        return ""


def read_number(path: Path, key: str) -> int:
    """Return the number that follows key on a line of a file, or 0."""
    for line in read(path).splitlines():
        name, _, rest = line.partition(" ")
        if name == key:
            return int(rest.split()[0])
    return 0


def find_cgroup() -> Path:
    """Return the cgroup of the server's job, with all steps of that. On a frontend it is the account's slice."""
    own = read(Path("/proc/self/cgroup")).rpartition("0::/")[2].strip()
    return CGROUPS / own.partition("/step_")[0]


class WorkMeter:
    """Keeps the server and its terminals while something computes. Jupyter judges a terminal only by what it prints."""

    def __init__(self, server: ServerApp, cgroup: Path, sample_seconds: float) -> None:
        self.settings = server.web_app.settings
        self.cgroup = cgroup
        self.sample_seconds = sample_seconds
        self.used_seconds = self.read_used_seconds()

    def read_used_seconds(self) -> float:
        """Leave out the server's own time: it answers an open browser all day."""
        return read_number(self.cgroup / "cpu.stat", "usage_usec") / 1e6 - time.process_time()

    def sample(self) -> None:
        before, self.used_seconds = self.used_seconds, self.read_used_seconds()
        is_busy = self.used_seconds - before >= BUSY_CORES * self.sample_seconds
        manager = self.settings.get("terminal_manager")
        terminals = manager.terminals.values() if manager else []
        now = datetime.now(timezone.utc)
        if is_busy:
            for terminal in terminals:
                terminal.last_activity = now
        if is_busy or terminals:  # with jupyter_server_terminals 0.5, the server overlooks open terminals
            self.settings["last_activity_times"]["vcn-work"] = now


class Kills(NamedTuple):
    """What tells, when it changes, that a program of the account was killed."""

    by_linux: int  # how many, for lack of memory
    noted_ns: int  # when vcn-slices wrote its last note


class DeathWatch:
    """Finds out why one kernel has died, and keeps that until a notebook has shown it."""

    def __init__(self, manager: KernelManager) -> None:
        self.manager = weakref.proxy(manager)
        self.cgroup = find_cgroup()
        self.note = NOTES / getpass.getuser()
        self.text = ""
        self.earlier = self.read_kills()
        manager.add_restart_callback(self.on_death)
        manager.add_restart_callback(self.on_death, "dead")

    def read_kills(self) -> Kills:
        noted_ns = self.note.stat().st_mtime_ns if self.note.exists() else 0
        return Kills(read_number(self.cgroup / "memory.events", "oom_kill"), noted_ns)

    def on_death(self) -> None:
        process = getattr(self.manager.provisioner, "process", None)
        if process and process.poll() in KILLED_STATUSES and (cause := self.find_cause()):
            self.text = f"The kernel was ended, and its variables are lost. {cause}"
        self.earlier = self.read_kills()

    def find_cause(self) -> str:
        kills = self.read_kills()
        remedy = REMEDY_IN_JOB if "SLURM_JOB_ID" in os.environ else REMEDY_ON_FRONTEND
        if kills.noted_ns != self.earlier.noted_ns:
            cause, _, text = read(self.note).strip().partition("\n")
            return f"{text}\n{remedy}" if cause == "memory" else text
        if kills.by_linux != self.earlier.by_linux:
            return f"Memory ran out: {self.describe_limit()}.\n{remedy}"
        return ""

    def describe_limit(self) -> str:
        limit = read(self.cgroup / "memory.max").strip()
        if limit.isdigit():
            return f"all kernels and terminals of this job may use {int(limit) >> 20} MiB together"
        return f"this node has {read_number(Path('/proc/meminfo'), 'MemTotal:') >> 10} MiB for everything on it"


watches: weakref.WeakKeyDictionary[KernelManager, DeathWatch] = weakref.WeakKeyDictionary()


class Connection(ZMQChannelsWebsocketConnection):
    """Writes why a kernel has died below the cell that ran, or else below the next one. It works for each language."""

    cell: Header | None = None  # the request of this connection that the kernel works on

    @property
    def watch(self) -> DeathWatch:
        return watches[self.kernel_manager]

    async def prepare(self) -> None:
        await super().prepare()
        # Callbacks run in the order in which they were added, so the cause is known in on_kernel_restarted.
        if self.kernel_manager not in watches:
            watches[self.kernel_manager] = DeathWatch(self.kernel_manager)

    def handle_outgoing_message(self, stream: object, outgoing_msg: list[bytes]) -> None:
        super().handle_outgoing_message(stream, outgoing_msg)
        _, (_signature, header, parent, *_) = self.session.feed_identities(outgoing_msg)
        kind = self.session.unpack(header)["msg_type"]
        if kind == "execute_reply":
            self.cell = None
        elif kind == "execute_input":
            self.begin_cell(self.session.unpack(parent))

    def begin_cell(self, request: Header) -> None:
        if request.get("session") == self.session.session:  # each connection hears of the cells of all
            self.cell = request
            self.tell()

    def tell(self) -> None:
        if self.cell and self.watch.text:
            self.write_stderr(self.watch.text, self.cell)
            self.watch.text = ""

    def on_kernel_restarted(self) -> None:
        self.tell()
        super().on_kernel_restarted()
        self.cell = None

    def on_restart_failed(self) -> None:
        self.tell()
        super().on_restart_failed()


def _jupyter_server_extension_points() -> list[dict[str, str]]:
    return [{"module": __name__}]


def _load_jupyter_server_extension(server: ServerApp) -> None:
    settings = server.web_app.settings
    if settings["kernel_websocket_connection_class"] is ZMQChannelsWebsocketConnection:
        settings["kernel_websocket_connection_class"] = Connection
        os.environ["VCN_SERVER_EXPLAINS_KILLS"] = "1"  # for vcn-slice-note.py
    if server.shutdown_no_activity_timeout > 0:
        sample_seconds = min(SAMPLE_SECONDS_MAX, server.shutdown_no_activity_timeout / 2)
        PeriodicCallback(WorkMeter(server, find_cgroup(), sample_seconds).sample, 1000 * sample_seconds).start()
