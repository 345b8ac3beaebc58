"""Tests the hub's configuration without JupyterHub: jupyter.py CONFIGURATION"""
import asyncio
import os
import pwd
import socket
import sys
import tempfile
import types
import unittest
from unittest import mock

ME = pwd.getpwuid(os.getuid()).pw_name


def module(name, **content):
    sys.modules[name] = types.ModuleType(name)
    vars(sys.modules[name]).update(content)


class Base:
    """Stands for the classes of JupyterHub."""


module("jupyterhub")
module("jupyterhub.auth", Authenticator=Base)
module("jupyterhub.handlers", BaseHandler=Base)
module("jupyterhub.proxy", ConfigurableHTTPProxy=Base)
module("jupyterhub.spawner", LocalProcessSpawner=Base)
module("jupyterhub.utils", wait_for_server=None)
module("tornado", ioloop=None, netutil=None, web=None)
hub = types.ModuleType("hub")
hub.get_config = mock.MagicMock()
with open(sys.argv.pop()) as f:
    exec(compile(f.read(), f.name, "exec"), vars(hub))


class Links(unittest.TestCase):
    def setUp(self):
        self.users = tempfile.NamedTemporaryFile("w")
        self.addCleanup(self.users.close)
        hub.USERS = self.users.name
        hub.links.clear()
        self.accounts(f"# comment\nx{ME} 2001 user\n{ME} 2002 admin\n")

    def accounts(self, text):
        self.users.seek(0)
        self.users.truncate()
        self.users.write(text)
        self.users.flush()

    def ask(self):
        here, there = socket.socketpair()
        with here:
            hub.answer(there)
            return here.makefile().read()

    def code(self):
        said = self.ask()
        self.assertRegex(said, r"^http://localhost:8000/hub/link/[\w-]{32}\n$")
        return said.strip().rpartition("/")[2]

    def login(self, code):
        return asyncio.run(hub.LinkAuthenticator().authenticate(None, {"code": code}))

    def test_works_once_for_who_asked(self):
        code = self.code()
        self.assertIsNone(self.login("x" + code[1:] + "é"))
        self.assertEqual(self.login(code), {"name": ME, "admin": True})
        self.assertIsNone(self.login(code))
        self.assertIsNone(self.login(""))

    def test_ends_with_the_next_one_and_with_time(self):
        first, second = self.code(), self.code()
        self.assertIsNone(self.login(first))
        with mock.patch.object(hub.time, "monotonic", return_value=hub.time.monotonic() + hub.VALID_SECONDS):
            self.assertIsNone(self.login(second))
        self.assertIsNone(self.login(second))

    def test_account_that_is_gone_is_out(self):
        code = self.code()
        user = types.SimpleNamespace(name=ME)
        self.assertTrue(asyncio.run(hub.LinkAuthenticator().refresh_user(user)))
        for text in f"{ME} - gone\n", f"x{ME} 2001 user\n", "":
            self.accounts(text)
            self.assertEqual(self.ask(), f"{ME} is not an account of this cluster\n")
            self.assertIs(asyncio.run(hub.LinkAuthenticator().refresh_user(user)), False)
        self.assertIsNone(self.login(code))


class Slices(unittest.TestCase):
    def test_server_joins_its_slice_while_it_is_root(self):
        with tempfile.TemporaryDirectory() as hub.SLICES:
            seen = []
            Base.make_preexec_fn = lambda _, name: lambda: seen.extend(os.listdir(f"{hub.SLICES}/user-{name}"))
            hub.SliceSpawner().make_preexec_fn("anna")()
            self.assertEqual(seen, ["cgroup.procs"])


class Start(unittest.TestCase):
    def start(self, server: socket.socket, status: int | None) -> tuple[str, int]:
        Base.start = mock.AsyncMock(return_value=server.getsockname())
        Base.poll = mock.AsyncMock(return_value=status)
        hub.web = types.SimpleNamespace(HTTPError=RuntimeError)
        return asyncio.run(hub.SliceSpawner().start())

    def test_returns_a_server_that_listens(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as server:
            self.assertEqual(self.start(server, None), server.getsockname())

    def test_does_not_wait_for_a_server_that_has_ended(self) -> None:
        with socket.socket() as server, self.assertRaisesRegex(RuntimeError, "ended while it started"):
            server.bind(("127.0.0.1", 0))
            self.start(server, 1)


class Proxy(unittest.TestCase):
    def test_server_gets_the_proxy_of_the_site(self):
        Base.get_env = lambda _: {"HOME": "/home/anna"}
        with tempfile.NamedTemporaryFile("w") as f:
            print("# a=b\nhttp_proxy=http://proxy:3128", file=f, flush=True)
            hub.PROXY = f.name
            self.assertEqual(hub.SliceSpawner().get_env(), {"HOME": "/home/anna", "http_proxy": "http://proxy:3128"})
        self.assertEqual(hub.SliceSpawner().get_env(), {"HOME": "/home/anna"})


unittest.main()
