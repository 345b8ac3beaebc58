#!/bin/bash
module load lab
python - <<'END'
import operator, socket
from dask_jobqueue import SLURMCluster
from distributed import Client

with SLURMCluster(cores=1, memory="700MB", walltime="00:20:00", nanny=False, death_timeout=300) as cluster, Client(cluster) as client:
    cluster.scale(jobs=1)
    assert client.submit(sum, client.map(abs, range(-9, 0))).result() == 45
    assert client.submit(socket.gethostname).result().startswith("compute-")
    assert isinstance(client.submit(operator.truediv, 1, 0).exception(), ZeroDivisionError)
END
