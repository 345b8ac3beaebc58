name: nvidia
version: "1.1"
description: NVIDIA's open kernel module, nvidia-smi and the CUDA driver; the hosts' package sources need Debian's non-free
requires: [base]
apply:
  worker:
    kernel: linux-image-amd64
    packages: [linux-headers-amd64, gcc, libc6-dev, make, xz-utils, nvidia-open-kernel-source, firmware-nvidia-gsp, nvidia-modprobe, nvidia-smi, libcuda1]
    files:
      - {path: /usr/lib/vcn/nvidia-start, source: start, mode: "0755"}
      - {path: /etc/systemd/system/vcn-nvidia.service, source: vcn-nvidia.service}
      - {path: /usr/src/cuda-check.c, source: cuda-check.c}
    scripts: [module.sh]
    enable: [vcn-nvidia.service]
    ready: ["systemctl is-active --quiet vcn-nvidia.service || { cat /run/vcn-nvidia; false; }"]
