"""Tests the extension of Jupyter's server without Jupyter, on a directory that stands for a cgroup: server_extension.py FILE"""
import getpass
import os
import sys
import tempfile
import time
import types
import unittest
from pathlib import Path
from unittest import mock

for name in ("jupyter_client", "jupyter_server.serverapp", "jupyter_server.services.kernels.connection.channels", "tornado.ioloop"):
    sys.modules[name] = mock.MagicMock(KernelManager=object, ServerApp=object, ZMQChannelsWebsocketConnection=object)
extension = types.ModuleType("extension")
exec(compile(Path(sys.argv[1]).read_text(), sys.argv.pop(), "exec"), vars(extension))


class InDirectory(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.multiple(extension, NOTES=self.dir, find_cgroup=lambda: self.dir))


class Cgroups(unittest.TestCase):
    def test_all_steps_of_a_job_count(self) -> None:
        for own, want in ("slurm/job_7/step_batch/user/task_0", "slurm/job_7"), ("accounts/user-bob", "accounts/user-bob"):
            with mock.patch.object(extension, "read", return_value=f"0::/{own}\n"):
                self.assertEqual(extension.find_cgroup(), Path("/sys/fs/cgroup", want))


class Work(InDirectory):
    def active_after(self, all_seconds: float, own_seconds: float, terminal_names: str = "") -> list[str]:
        """Return what counts as active after a minute."""
        times: dict[str, object] = {}
        terminals = {name: types.SimpleNamespace(last_activity=None) for name in terminal_names}
        server = mock.Mock()
        server.web_app.settings = {"last_activity_times": times, "terminal_manager": mock.Mock(terminals=terminals)}
        (self.dir / "cpu.stat").write_text("usage_usec 0\n")
        with mock.patch.object(time, "process_time", side_effect=[0, own_seconds]):
            meter = extension.WorkMeter(server, self.dir, 60)
            (self.dir / "cpu.stat").write_text(f"usage_usec {all_seconds * 1e6:.0f}\nuser_usec 1\n")
            meter.sample()
        return (["server"] if times else []) + [name for name, terminal in terminals.items() if terminal.last_activity]

    def test_work_keeps_server_and_terminals(self) -> None:
        self.assertEqual(self.active_after(all_seconds=2, own_seconds=1), ["server"])
        self.assertEqual(self.active_after(all_seconds=2, own_seconds=1, terminal_names="12"), ["server", "1", "2"])

    def test_answers_to_a_browser_are_no_work(self) -> None:
        self.assertEqual(self.active_after(all_seconds=5.1, own_seconds=5), [])

    def test_idle_terminal_keeps_the_server_but_not_itself(self) -> None:
        self.assertEqual(self.active_after(all_seconds=0, own_seconds=0, terminal_names="1"), ["server"])


class Deaths(InDirectory):
    def setUp(self) -> None:
        super().setUp()
        self.manager = mock.Mock()
        (self.dir / "memory.max").write_text(f"{1792 << 20}\n")
        (self.dir / "memory.events").write_text("oom 9\noom_kill 1\n")
        self.watch = extension.DeathWatch(self.manager)

    def die(self, status: int) -> str:
        self.manager.provisioner.process.poll.return_value = status
        self.watch.on_death()
        return str(self.watch.text)

    def test_job_gets_its_limit_and_remedy(self) -> None:
        (self.dir / "memory.events").write_text("oom 9\noom_kill 2\n")
        with mock.patch.dict(os.environ, SLURM_JOB_ID="7"):
            self.assertRegex(self.die(-9), r"Memory ran out.* 1792 MiB.*\n.*start it again")

    def test_frontend_gets_the_note_of_its_slice(self) -> None:
        (self.dir / getpass.getuser()).write_text("memory\nYour share is 350 MiB.\n")
        self.assertRegex(self.die(-9), r"lost. Your share is 350 MiB.\n.*Notebook on a worker")

    def test_crash_and_later_kill_are_not_blamed_on_memory(self) -> None:
        (self.dir / "memory.events").write_text("oom 9\noom_kill 2\n")
        self.assertEqual(self.die(-11), "")
        self.assertEqual(self.die(-9), "")


unittest.main()
