"""app_guard.py GUARD: tries the guard with the files below VCN_ROOT, in namespaces of its own.

The applications believe every header. Port 8081 is for admins. alice is an admin, and bob is none."""
import http.client
import http.server
import os
import socket
import socketserver
import struct
import subprocess
import sys
import threading
import time

ROOT = os.environ["VCN_ROOT"]
SOCKET = "/run/app.sock"
ALICE, BOB = 2000, 2001
PORT = ("127.0.0.1", 8080)
FORGED = "GET / HTTP/1.1\r\nX-Vcn-Account: alice\r\nx_vcn_account: alice\r\n\r\n"
HEARD: list[str] = []  # the accounts of all requests that have reached an application


class App(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        said = "account " + ",".join(v for k, v in self.headers.items() if "account" in k.lower())
        HEARD.append(said)
        if self.path.startswith("/same"):
            said = f"{self.path} {self.headers['Host']} {self.headers['X-Forwarded-Proto']} {self.headers['Upgrade']}"
        if self.path == "/echo":
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            self.wfile.write(self.rfile.readline())
            return
        if self.path == "/body":
            said = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path == "/until-eof":
            said = self.rfile.read().decode() + "EOF"
        if self.path == "/chunks":
            said = b"".join(iter(self.rfile.readline, b"\r\n")).decode()
        if self.path == "/peer":
            said = str(struct.unpack("3i", self.request.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[1])
        self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(said)}\r\n\r\n{said}".encode())


class Dual(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6


def serve(server):
    threading.Thread(target=server.serve_forever, daemon=True).start()


def ask(uid, at, request):
    os.seteuid(uid)
    try:
        s = socket.socket(socket.AF_UNIX if at == SOCKET else socket.AF_INET6 if ":" in at[0] else socket.AF_INET)
        s.settimeout(20)
        s.connect(at)
    except (ConnectionRefusedError, FileNotFoundError, PermissionError):
        return "refused"
    finally:
        os.seteuid(0)
    with s:
        s.sendall(request.encode())
        if "/echo" not in request:
            s.shutdown(socket.SHUT_WR)
        answer = http.client.HTTPResponse(s)
        answer.begin()
        if answer.status == 101:
            s.sendall(b"frames\n")
            return answer.fp.readline().decode().strip()
        return answer.read().decode() if answer.status == 200 else str(answer.status)


def want(uid, at, request, answer, seconds=0):
    end = time.monotonic() + seconds
    while (got := ask(uid, at, request)) != answer:
        assert time.monotonic() < end, f"{uid} sends {request[:200]!r} to {at}, and gets {got[:200]!r}, want {answer[:200]!r}"
        time.sleep(0.02)


def sh(script):
    subprocess.run(["sh", "-ec", script], check=True)


if sys.argv[1] == "worker":
    want(ALICE, ("10.1.0.1", 8080), FORGED, "account ")
    want(0, ("10.1.0.1", 8081), FORGED, "403")
    sys.exit()

sh(f"""mount -t tmpfs none /run; ip link set lo up; nft -f {ROOT}/etc/nftables.d/vcn-apps.nft
ip netns add worker; ip link add eth0 up type veth peer eth0 netns worker; ip address add 10.1.0.1/24 dev eth0
ip -n worker address add 10.1.0.2/24 dev eth0; ip -n worker link set eth0 up""")
os.umask(0)
serve(Dual(("::", 8080), App))
serve(socketserver.ThreadingUnixStreamServer(SOCKET, App))
want(BOB, PORT, FORGED, "refused")
guard = subprocess.Popen([sys.argv[1]])

for at in PORT, ("10.1.0.1", 8080), ("::ffff:127.0.0.1", 8080), SOCKET:
    want(BOB, at, FORGED, "account bob", 20)
    want(ALICE, at, "GET / HTTP/1.0\n\n", "account alice")
    want(100000, at, FORGED, "account ")
    want(0, at, FORGED, "account alice,alice")
want(BOB, ("::1", 8080), FORGED, "refused")
want(BOB, SOCKET, "GET /peer HTTP/1.1\r\nHost: app\r\n\r\n", str(BOB))

HEARD.clear()
UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket"
SECOND = FORGED.replace("\r\n", "\r\nHost: app\r\n", 1)
LENGTH = f"Content-Length: {len(SECOND)}"
for head in "Connection: keep-alive", "Connection: X-Vcn-Account", "A: b\r\n X-Vcn-Account: alice", LENGTH, UPGRADE, f"{UPGRADE}\r\n{LENGTH}":
    want(BOB, PORT, f"GET / HTTP/1.1\r\nHost: app\r\n{head}\r\n\r\n{SECOND}", "account bob")
for head in "X-Vcn-Account : alice", "A: b\rX-Vcn-Account: alice", "Content-Length: 1\r\nContent-Length: 2":
    want(BOB, PORT, f"GET / HTTP/1.1\r\nHost: app\r\n{head}\r\n\r\n", "400")
large = "0123456789" * 100_000
want(BOB, PORT, f"GET /body HTTP/1.1\r\nHost: app\r\nContent-Length: {len(large)}\r\n\r\n{large}more", large)
want(BOB, PORT, "GET /chunks HTTP/1.1\r\nHost: app\r\nContent-Length: 1\r\nTrailer: X-Vcn-Account\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\nX-Vcn-Account: alice\r\n\r\n", "2\r\nab\r\n0\r\n")
want(BOB, PORT, "GET /echo HTTP/1.1\r\nHost: app\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n", "frames")
want(BOB, PORT, "GET /same/%2F/../?a;b HTTP/1.1\r\nHost: app\r\nX-Forwarded-Proto: https\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n", "/same/%2F/../?a;b app https None")
want(BOB, PORT, "GET /echo HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n", "frames")
want(BOB, PORT, "GET /until-eof HTTP/1.1\r\n\r\n", "EOF")
assert set(HEARD) == {"account bob"}, HEARD

want(ALICE, ("127.0.0.1", 8081), FORGED, "refused")  # hosts then say that it may still be starting
serve(Dual(("::", 8081), App))
want(ALICE, ("127.0.0.1", 8081), FORGED, "account alice")
want(BOB, ("127.0.0.1", 8081), FORGED, "403")
sh(f"ip netns exec worker python3 {sys.argv[0]} worker")

guard.kill()
guard.wait()
want(BOB, SOCKET, FORGED, "refused")
subprocess.Popen([sys.argv[1]])
want(BOB, SOCKET, FORGED, "account bob", 20)
os.unlink(SOCKET)
serve(socketserver.ThreadingUnixStreamServer(SOCKET, App))
want(BOB, SOCKET, FORGED, "account bob", 20)
assert os.stat(SOCKET + ".app").st_mode & 0o777 == 0o600
