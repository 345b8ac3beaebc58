"""Says below a cell why the account has just lost a program. Jupyter only says that a kernel has died."""


def _vcn_slice_note():
    import getpass
    import os
    import sys
    import time

    told = time.time() - 600

    def tell(_result):
        nonlocal told
        try:
            with open("/run/vcn-slices/" + getpass.getuser()) as note:
                written = os.fstat(note.fileno()).st_mtime
                if written > told:
                    told = written
                    sys.stderr.write(note.read().partition("\n")[2])
        except OSError:
            pass

    return tell


get_ipython().events.register("post_run_cell", _vcn_slice_note())  # noqa: F821
del _vcn_slice_note
