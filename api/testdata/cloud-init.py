"""Records what cloud-init's own reader says of cloud-configs with one typo.

Where cloud-init is installed: python3 cloud-init.py >cloud-init.json
"""
import json
import logging

from cloudinit import util, version

TEXTS = [
    'runcmd:\n  - echo a b\n  - [wget, http://x/a, "b c"]\n',
    "bootcmd:\n- 'a b' # c\n- |\n  a\n  b\n",
    'users:\n  - {name: a, uid: 10}\n\nlocale: "C"\n',
]
TYPOS = list("\t\n\r !*?%@`\"'\\=,:[]|>#\xa0\ufeff\x1b\u2028") + [": ", " #", "! ", "&a ", "{{ a }}", "---\n", "...\n", "\\'", "<<", "- "]


def verdict(text):
    """Returns "x" if cloud-init drops the file or its commands, and "." otherwise."""
    config = util.load_yaml("#cloud-config\n" + text)
    if config is None:
        return "x"
    try:
        for key in ("runcmd", "bootcmd"):
            if config.get(key) is not None:
                util.shellify(config[key])
    except TypeError:
        return "x"
    return "."


logging.disable()
verdicts = {t: {typo: "".join(verdict(t[:i] + typo + t[i:]) for i in range(len(t) + 1)) for typo in TYPOS} for t in TEXTS}
print(json.dumps({"version": version.version_string(), "verdicts": verdicts}, indent=1))
