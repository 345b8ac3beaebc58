#!/bin/bash
echo 'import sys; print("in", sys.prefix)' | /home/.apps/envs/lab-1/bin/jupyter-run --kernel lab.python3 --RunApp.kernel_timeout=300 | grep 'in /home/.apps/envs/lab-1'
