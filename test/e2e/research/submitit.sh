#!/bin/bash
# The first job books a worker, which has the environment while the channel is down.
module load lab
python - <<'END'
import operator, time
import submitit

executor = submitit.AutoExecutor(folder="submitit-logs", cluster="slurm")
executor.update_parameters(timeout_min=20)
good, bad = executor.submit(operator.mul, 6, 7), executor.submit(operator.truediv, 1, 0)
cancelled = executor.submit(time.sleep, 900)
cancelled.cancel()
assert good.result() == 42
assert "ZeroDivisionError" in str(bad.exception())
while bad.get_info()["State"] == "RUNNING":
    time.sleep(5)
states = [job.get_info()["State"].split()[0] for job in (good, bad, cancelled)]
assert states == ["COMPLETED", "FAILED", "CANCELLED"] and cancelled.done(), states
END
