"""Puts the channels of Python's kernels on unix sockets that only their account reaches.

A kernel sends each cell and its output to whoever connects. Not all other kernels know such sockets, so they keep TCP.
Their ports, and those of the debugger, are guarded by /etc/nftables.d/vcn-loopback.nft.
"""
import os
import shutil
import tempfile

from jupyter_client.provisioning import LocalProvisioner


def is_local_ipykernel(argv):
    """Report whether a command starts ipykernel itself. Behind ssh or in a container it would have another /tmp."""
    if argv[:2] == ["/bin/bash", "-c"] and "module load" in "".join(argv[2:3]):  # as vcn-env writes it
        argv = argv[4:]
    return "ipykernel_launcher" in argv and os.path.basename(argv[0]).startswith("python")


class Provisioner(LocalProvisioner):
    """Gives a kernel a directory for its sockets, which it keeps when it is restarted."""

    directory = None

    async def pre_launch(self, **kwargs):
        manager = self.parent
        if manager.transport == "tcp" and manager.ip == "127.0.0.1" and is_local_ipykernel(self.kernel_spec.argv):
            self.use_sockets(manager)
        return await super().pre_launch(**kwargs)

    def use_sockets(self, manager):
        try:
            # The path of a socket has at most 107 bytes, so it depends on neither the home nor TMPDIR.
            self.directory = tempfile.mkdtemp(prefix="jupyter-", dir="/tmp")
        except OSError as e:  # a notebook may be the account's only way to make room
            self.log.warning("The kernel uses TCP, because its sockets get no directory: %s", e)
            return
        manager.transport, manager.ip, manager.cache_ports = "ipc", os.path.join(self.directory, "kernel"), False

    async def cleanup(self, restart=False):
        await super().cleanup(restart=restart)
        if self.directory and not restart:
            shutil.rmtree(self.directory, ignore_errors=True)
            self.directory = None
            # The manager may start another kernel.
            self.parent.transport, self.parent.ip = "tcp", "127.0.0.1"
            self.parent.cleanup_random_ports()
