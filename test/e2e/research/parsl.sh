#!/bin/bash
module load lab
cat >with_parsl.py <<'END'
import socket
import parsl
from parsl.app.errors import BashExitFailure
from parsl.executors import HighThroughputExecutor
from parsl.providers import SlurmProvider

@parsl.python_app
def where():
    import socket
    return socket.gethostname()

@parsl.bash_app
def fail():
    return "exit 3"

if __name__ == "__main__":
    provider = SlurmProvider(walltime="00:20:00", worker_init="module load lab", cmd_timeout=120)
    with parsl.load(parsl.Config(executors=[HighThroughputExecutor(provider=provider, address=socket.gethostbyname("frontend"))])):
        assert where().result().startswith("compute-")
        assert isinstance(fail().exception(), BashExitFailure)
END
python with_parsl.py
