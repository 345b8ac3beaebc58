#!/bin/bash
echo 'import sys; print("in", sys.prefix)' | /usr/local/envs/lab-1/bin/jupyter-run --kernel lab.python3 --RunApp.kernel_timeout=300 | grep 'in /usr/local/envs/lab-1'
