"""Tries the rules for loopback ports that its network namespace has."""
import contextlib
import errno
import os
import socket
import unittest

OWNER, STRANGER, ROOT, DAEMON, DYNAMIC, IN_CONTAINER = 2001, 2002, 0, 110, 61200, 132300000
CALLERS = OWNER, STRANGER, ROOT, DAEMON, DYNAMIC, IN_CONTAINER


def socket_of(uid, address):
    os.seteuid(uid)
    try:
        return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    finally:
        os.seteuid(0)


@contextlib.contextmanager
def listening(uid, address):
    with socket_of(uid, address) as server:
        server.bind((address, 0))
        server.listen(100)
        yield server.getsockname()[1]


def connect(uid, address, port, source=None):
    with socket_of(uid, address) as client:
        client.settimeout(3)
        if source:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
            client.bind(source)
        return client.connect_ex((address, port))


class Loopback(unittest.TestCase):
    def refused(self, owner, address, target):
        with listening(owner, address) as port:
            results = {uid: connect(uid, target, port) for uid in CALLERS}
        self.assertLessEqual(set(results.values()), {0, errno.ECONNREFUSED})
        return [uid for uid in CALLERS if results[uid]]

    def test_port_of_an_account_refuses_other_people(self):
        for pair in "127.0.0.1 127.0.0.1", "127.9.9.9 127.9.9.9", "::1 ::1", "::ffff:127.0.0.1 127.0.0.1", "127.0.0.1 0.0.0.0", "::1 ::":
            self.assertEqual(self.refused(OWNER, *pair.split()), [STRANGER, IN_CONTAINER], pair)

    def test_port_on_other_addresses_serves_all(self):
        for pair in "0.0.0.0 127.0.0.1", ":: 127.0.0.1", ":: ::1", "192.0.2.1 192.0.2.1":
            self.assertEqual(self.refused(OWNER, *pair.split()), [], pair)

    def test_port_of_a_service_serves_all(self):
        for owner in ROOT, DAEMON, DYNAMIC:
            self.assertEqual(self.refused(owner, "127.0.0.1", "127.0.0.1"), [], owner)

    def test_source_address_changes_nothing(self):
        for first in OWNER, ROOT:
            for source in ("127.0.0.1", 5000), ("192.0.2.1", 5000):
                with listening(OWNER, "127.0.0.1") as port:
                    self.assertEqual(connect(first, "127.0.0.1", port, source), 0)
                    self.assertEqual(connect(STRANGER, "127.0.0.1", port, source), errno.ECONNREFUSED)


unittest.main()
