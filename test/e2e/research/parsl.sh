#!/bin/bash
PATH=~/micromamba/envs/own/bin:$PATH
cat >with_parsl.py <<'END'
import socket
import parsl
from parsl.app.errors import BashExitFailure
from parsl.executors import HighThroughputExecutor
from parsl.executors.errors import BadStateException
from parsl.providers import SlurmProvider

@parsl.python_app
def where():
    import socket
    return socket.gethostname()

@parsl.bash_app
def fail():
    return "exit 3"

def load(worker_init):
    provider = SlurmProvider(walltime="00:20:00", worker_init=worker_init, cmd_timeout=120)
    return parsl.load(parsl.Config(executors=[HighThroughputExecutor(provider=provider, address=socket.gethostbyname("frontend"))]))

if __name__ == "__main__":
    with load(""):
        assert where().result().startswith("compute-")
        assert isinstance(fail().exception(), BashExitFailure)
    with load("exit 3"):
        assert isinstance(where().exception(), BadStateException)
END
python with_parsl.py
