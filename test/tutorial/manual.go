package tutorial

// Programs has the programs that the manual runs inside a cluster, by the roll that brings them. Every cluster
// has those of base and home. One test compares the pages with this table, and others look for the programs on nodes.
var Programs = map[string]string{
	"base":       "apt apt-get apt-mark bash cat cd chmod cp curl df du echo exit find grep hostname ip journalctl ls man mkdir mv nohup printenv printf rsync sort ssh ssh-keygen sudo systemctl tar tee unzip uptime vi wget xauth",
	"home":       "quota repquota",
	"accounting": "sacct sacctmgr seff sreport sshare",
	"conda":      "conda micromamba vcn-env",
	"containers": "podman",
	"devel":      "gcc git make nano tmux",
	"files":      "vcn-files",
	"gridengine": "qhost qstat qsub",
	"htcondor":   "condor_drain condor_history condor_q condor_reconfig condor_rm condor_status condor_submit condor_wait",
	"jupyter":    "jupyter-link",
	"modules":    "module",
	"oar":        "oardel oarnodes oarstat oarsub",
	"openmpi":    "mpicc mpirun",
	"python":     "python3",
	"r":          "Rscript",
	"slurm":      "sbatch scontrol sinfo squeue srun",
}
