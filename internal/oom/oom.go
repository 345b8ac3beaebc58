package oom

// KillFirst is a shell command that makes the shell, and all that it starts afterwards, the first victims.
const KillFirst = "echo 1000 >/proc/self/oom_score_adj"
