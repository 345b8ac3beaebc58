"""Lets a kernel use what its first "%pip install" brings. Python ignores a directory that is missing at its start."""


def _vcn_add_user_site() -> None:
    import os
    import site
    import sys

    if not site.ENABLE_USER_SITE:
        return
    os.environ["PATH"] = os.pathsep.join([*os.get_exec_path(), os.path.join(site.getuserbase(), "bin")])
    own = site.getusersitepackages()
    if own in sys.path:
        return
    try:
        os.makedirs(own, exist_ok=True)
    except OSError:  # the home is full
        return
    shared = [i for i, path in enumerate(sys.path) if path in site.getsitepackages()]
    sys.path.insert(min(shared, default=len(sys.path)), own)


_vcn_add_user_site()
del _vcn_add_user_site
