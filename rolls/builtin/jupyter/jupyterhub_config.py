"""JupyterHub for the accounts of this cluster. They have no passwords: jupyter-link asks the hub
for a link, on a socket where the kernel says who asks."""
import asyncio
import os
import pwd
import secrets
import socket
import struct
import time

from jupyterhub.auth import Authenticator
from jupyterhub.handlers import BaseHandler
from jupyterhub.proxy import ConfigurableHTTPProxy
from jupyterhub.spawner import LocalProcessSpawner
from jupyterhub.utils import wait_for_server
from tornado import ioloop, netutil, web

USERS = "/etc/vcn/users"
SOCKET = "/run/jupyterhub.sock"
PROXY = "/etc/vcn/proxy"
SLICES = "/sys/fs/cgroup/accounts"
VALID_SECONDS = 600
ADVICE = "Choose Open notebook on your page again, or run jupyter-link on the frontend."
ENDED_AT_START = (
    "Your notebook server ended while it started, with status %d. See in a terminal whether a disk is full (df), "
    "or whether your own settings in ~/.jupyter break it. "
    "An admin finds its last words with: sudo journalctl -u jupyterhub"
)

links = {}  # account: the code of its last link, and when that ends


def member(name):
    """Return what the hub must know of an account, or None if the cluster does not have it."""
    with open(USERS) as f:
        for line in f:
            if line.split()[:1] == [name]:
                role = line.split()[2]
                return None if role == "gone" else {"name": name, "admin": role == "admin"}
    return None


def answer(connection, _address=None):
    """Give a new link to the account at the other end of connection. Its earlier link ends."""
    with connection:
        credentials = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
        _, uid, _ = struct.unpack("3i", credentials)
        try:
            name = pwd.getpwuid(uid).pw_name
        except KeyError:
            name = str(uid)
        if member(name) is None:
            connection.sendall(f"{name} is not an account of this cluster\n".encode())
            return
        code = secrets.token_urlsafe(24)
        links[name] = code, time.monotonic() + VALID_SECONDS
        connection.sendall(f"http://localhost:8000/hub/link/{code}\n".encode())


def redeem(code):
    """Return the name of the account that code was made for, once, or None."""
    for name, (good, end) in list(links.items()):
        if secrets.compare_digest(good.encode(), code.encode()):
            del links[name]
            return name if time.monotonic() < end else None
    return None


class LinkHandler(BaseHandler):
    """The page that a link leads to."""

    async def get(self, code):
        user = await self.login_user({"code": code})
        if user is None:
            raise web.HTTPError(403, f"This link was used, or is too old. {ADVICE}")
        self.set_hub_cookie(user)  # the hub would keep an earlier login of another account
        self.redirect(self.get_next_url(user))


class LinkAuthenticator(Authenticator):
    """Lets accounts in that come with a link, for as long as the cluster has them."""

    allow_all = any_allow_config = True  # member decides
    auth_refresh_age = 60
    refresh_pre_spawn = True
    custom_html = f"<p>{ADVICE}</p>"

    def get_handlers(self, app):
        netutil.add_accept_handler(netutil.bind_unix_socket(SOCKET, mode=0o666), answer)
        return super().get_handlers(app) + [(r"/link/([\w-]+)", LinkHandler)]

    async def authenticate(self, handler, data):
        name = redeem(data.get("code", ""))
        return name and member(name)

    async def refresh_user(self, user, handler=None):
        return member(user.name) or False


class PatientProxy(ConfigurableHTTPProxy):
    """Gives the proxy two minutes to start. JupyterHub gives it ten seconds, and then ends itself:
    an emulated processor may need more."""

    async def start(self):
        try:
            await super().start()
        except TimeoutError:  # the process is there
            for port in 8000, 8001:
                await wait_for_server("127.0.0.1", port, timeout=120)
            self._check_running_callback = ioloop.PeriodicCallback(self.check_running, 1e3 * self.check_running_interval)
            self._check_running_callback.start()


async def is_listening(host: str, port: int) -> bool:
    try:
        _, writer = await asyncio.open_connection(host, port)
    except OSError:
        return False
    writer.close()
    return True


class SliceSpawner(LocalProcessSpawner):
    """Starts an account's server in the slice that also has its shells. See /usr/lib/vcn/slices."""

    async def start(self) -> tuple[str, int]:
        """Return when the server listens. The hub would wait for a dead one until http_timeout."""
        host, port = await super().start()
        while not await is_listening(host, port):
            status = await self.poll()
            if status is not None:
                raise web.HTTPError(500, ENDED_AT_START, status)
            await asyncio.sleep(1)
        return host, port

    def get_env(self):
        env = super().get_env()
        if os.path.exists(PROXY):  # older versions of the roll base have none
            with open(PROXY) as f:
                env.update(line.strip().split("=", 1) for line in f if "=" in line and line[0] != "#")
        return env

    def make_preexec_fn(self, name):
        become_account = super().make_preexec_fn(name)

        def enter():
            if os.path.isdir(SLICES):  # older versions of the roll users have none
                os.makedirs(f"{SLICES}/user-{name}", exist_ok=True)
                with open(f"{SLICES}/user-{name}/cgroup.procs", "w") as procs:
                    procs.write(str(os.getpid()))
            become_account()
            os.umask(0o002)  # as in a login, so that colleagues can write new files on a data volume

        return enter


c = get_config()  # noqa: F821
c.JupyterHub.authenticator_class = LinkAuthenticator
c.JupyterHub.proxy_class = PatientProxy
c.JupyterHub.spawner_class = SliceSpawner
c.JupyterHub.bind_url = "http://127.0.0.1:8000"
# An emulated processor needs more than the usual 30 seconds.
c.Spawner.start_timeout = c.Spawner.http_timeout = 600
# With -I, no package that the account has installed can break the server. Kernels do not inherit it.
c.Spawner.cmd = ["/usr/lib/vcn/jupyter-with-room", "/usr/bin/python3", "-I", "/usr/bin/jupyterhub-singleuser"]
# A whole class opens its notebooks in the same minute. The hub would refuse all beyond 100.
c.JupyterHub.concurrent_spawn_limit = 0
# A notebook that nobody looks at and that computes nothing ends after four hours, and the
# server of an account a little later.
c.Spawner.args = [
    "--MappingKernelManager.cull_idle_timeout=14400",
    "--TerminalManager.cull_inactive_timeout=14400",
]
if os.path.exists("/usr/bin/jupyter-lab"):
    c.Spawner.default_url = "/lab"
    c.Spawner.args += [
        "--ServerApp.shutdown_no_activity_timeout=900",
        # A hidden trash would count against the quota.
        "--FileContentsManager.delete_to_trash=False",
        "--FileContentsManager.always_delete_dir=True",
        # The image lacks the tools that build JupyterLab and its extensions.
        "--LabApp.extension_manager=readonly",
    ]
else:
    c.Spawner.args += ["--NotebookApp.shutdown_no_activity_timeout=900"]
