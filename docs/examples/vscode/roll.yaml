name: vscode
version: "1.0"
description: VS Code in the browser, as a job, from the shared conda environment vscode
requires: [conda, slurm]
apps:
  - name: vscode
    title: VS Code on a worker
    description: An editor with cores and memory of its own
    start: >-
      module load vscode &&
      exec code-server --socket "$VCN_SOCKET" --auth none
      --disable-telemetry --disable-update-check --idle-timeout-seconds 3600 "$HOME"
apply:
  frontend:
    files:
      - {path: /usr/local/share/vscode.yml, source: environment.yml}
