"""Says below a cell why the account has just lost a program. Jupyter only says that a kernel has died."""


def _vcn_slice_note():
    import getpass
    import os
    import sys
    import time

    # What has happened before this kernel began may have ended the last one. Newer servers say that themselves.
    told = time.time() - (0 if "VCN_SERVER_EXPLAINS_KILLS" in os.environ else 600)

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
