"""start-kernels.py hub|job KERNEL...: starts kernels in the account's notebook server, and prints their ids."""
import getpass
import http.cookiejar
import json
import os
import subprocess
import sys
import time
import urllib.request as web


def hub():
    server = f"http://localhost:8000/user/{getpass.getuser()}/"
    jar = http.cookiejar.CookieJar()
    browser = web.build_opener(web.HTTPCookieProcessor(jar))
    browser.addheaders = [("Accept", "*/*")]  # JupyterHub 3.0 fails without it
    browser.open(subprocess.run("jupyter-link", capture_output=True, text=True, check=True).stdout.strip())
    while "/hub/" in browser.open(server).url:
        time.sleep(1)
    token = [c.value for c in jar if c.name == "_xsrf" and "/hub/" not in c.path][-1]
    return lambda body: browser.open(web.Request(server + "api/kernels", body.encode(), {"X-XSRFToken": token})).read()


def job():
    curl = ["curl", "-sS", "--fail-with-body", "--unix-socket", os.path.expanduser("~/.vcn-apps/jupyter-job.sock"),
            "--cookie", "_xsrf=own", "--header", "X-XSRFToken: own", "http://localhost/api/kernels"]
    return lambda body: subprocess.check_output(curl + ["--data", body])


post = {"hub": hub, "job": job}[sys.argv[1]]()
for name in sys.argv[2:]:
    print(json.loads(post(json.dumps({"name": name})))["id"])
