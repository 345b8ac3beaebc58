#!/bin/bash
# An environment in the home. Python compiles only the modules that are used, which saves an emulated frontend much time.
bash -lec 'micromamba create --yes --quiet --no-pyc --name own python=3.13 numpy dask-jobqueue parsl
micromamba activate own
python -c "import numpy"'
