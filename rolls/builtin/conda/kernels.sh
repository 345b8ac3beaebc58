#!/bin/sh
# Jupyter finds the kernels of shared environments, whose files stay with the homes.
set -eu
mkdir -p /usr/local/share/jupyter
ln -sT /apps/kernels /usr/local/share/jupyter/kernels
