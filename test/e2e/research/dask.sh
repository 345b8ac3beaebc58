#!/bin/bash
~/micromamba/envs/own/bin/python - <<'END'
import operator, os, socket
import dask
from dask_jobqueue import SLURMCluster
from distributed import Client, KilledWorker

dask.config.set({"distributed.scheduler.allowed-failures": 0})
with SLURMCluster(cores=1, memory="700MB", walltime="00:20:00", nanny=False, death_timeout=300) as cluster, Client(cluster) as client:
    cluster.scale(jobs=1)
    assert client.submit(sum, client.map(abs, range(-9, 0))).result() == 45
    assert client.submit(socket.gethostname).result().startswith("compute-")
    assert isinstance(client.submit(operator.truediv, 1, 0).exception(), ZeroDivisionError)
    assert isinstance(client.submit(os._exit, 3).exception(), KilledWorker)
END
