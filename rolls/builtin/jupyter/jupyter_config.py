"""Written by vcn. Each program of Jupyter reads this, also one of a conda environment or a venv."""
import os
import sys

# A server that "python3 -I" runs takes the name of its script. By that name it is ended last when memory runs out.
if sys.flags.isolated:
    with open("/proc/self/comm", "w") as comm:
        comm.write(os.path.basename(sys.argv[0]))

try:
    from jupyter_client.provisioning import KernelProvisionerFactory
except ImportError:  # before version 7, kernels keep TCP
    pass
else:
    if "/usr/lib/vcn/jupyter" not in sys.path:
        sys.path.append("/usr/lib/vcn/jupyter")
    # Only servers pass their configuration on to the factory. Its own variable is of no use either: a program
    # in a notebook would inherit it, and not find vcn_ipc.
    os.environ["VCN_KERNEL_PROVISIONER"] = os.environ.get("JUPYTER_DEFAULT_PROVISIONER_NAME", "vcn-ipc")
    KernelProvisionerFactory.default_provisioner_name_env = "VCN_KERNEL_PROVISIONER"
