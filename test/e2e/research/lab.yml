name: on-my-laptop
channels:
  - conda-forge
dependencies:
  - python=3.13
  - numpy
  - submitit
