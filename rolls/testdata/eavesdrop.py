"""eavesdrop.py CONNECTION_FILE OWNER STRANGER [debug]: runs a cell in a kernel, and says who else could read it.

It starts as root. Two listeners know only the address of the kernel's broadcasts. One is of the kernel's own account,
and shows that the method works. With "debug" it also starts the kernel's debugger, which goes on listening.
"""
import json
import os
import pwd
import select
import sys
import threading

import zmq
from jupyter_client import BlockingKernelClient

SECRET = "the answer to the exam"
PATIENCE_SECONDS = 600


def uid_of(account):
    return int(account) if account.isdigit() else pwd.getpwnam(account).pw_uid


def become(uid):
    os.setgroups([])
    os.setgid(uid)
    os.setuid(uid)


class Listener:
    """A process of an account that subscribes to an address. It ends with this program."""

    def __init__(self, uid, address):
        self.pipe, report = os.pipe()
        alive, self.lifeline = os.pipe()
        if os.fork() == 0:
            os.close(self.lifeline)
            become(uid)
            threading.Thread(target=self.listen, args=(address, report)).start()
            os.read(alive, 1)
            os._exit(0)
        os.close(report)
        assert os.read(self.pipe, 1) == b"s", "the listener has not started"

    @staticmethod
    def listen(address, report):
        channel = zmq.Context().socket(zmq.SUB)
        channel.subscribe(b"")
        channel.connect(address)
        os.write(report, b"s")
        while True:
            if SECRET.encode() in b"".join(channel.recv_multipart()):
                os.write(report, b"r")

    def has_read(self):
        if not select.select([self.pipe], [], [], 1)[0]:
            return False
        assert os.read(self.pipe, 1) == b"r", "the listener has ended"
        return True


def run_cell(client):
    reply = client.execute_interactive(f"print('{SECRET}')", timeout=PATIENCE_SECONDS, output_hook=lambda _: None)
    assert reply["content"]["status"] == "ok", reply


def start_debugger(client):
    arguments = {"clientID": "test", "adapterID": "python", "pathFormat": "path"}
    request = {"seq": 1, "type": "request", "command": "initialize", "arguments": arguments}
    client.control_channel.send(client.session.msg("debug_request", request))
    reply = client.get_control_msg(timeout=PATIENCE_SECONDS)
    assert reply["content"].get("success"), reply


def main(path, owner, stranger, *options):
    os.seteuid(uid_of(owner))  # root cannot read a home on a worker
    with open(path) as f:
        info = json.load(f)
    os.seteuid(0)
    separator = "-" if info["transport"] == "ipc" else ":"
    address = f"{info['transport']}://{info['ip']}{separator}{info['iopub_port']}"
    foreign, own = Listener(uid_of(stranger), address), Listener(uid_of(owner), address)

    become(uid_of(owner))
    client = BlockingKernelClient()
    client.load_connection_info(info)
    client.start_channels(hb=False)
    client.wait_for_ready(PATIENCE_SECONDS)
    for _ in range(20):
        run_cell(client)
        if own.has_read():
            break
    else:
        sys.exit("not even the kernel's own account reads its cells")
    run_cell(client)
    run_cell(client)
    if "debug" in options:
        start_debugger(client)
    print(f"{info['transport']}: the stranger reads", "the cell" if foreign.has_read() else "nothing")


main(*sys.argv[1:])
