//go:build rooted && scenarios

package compare

import (
	"encoding/json"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
	"vcn/test/realslurm"
)

// Slurm's own log of completions has a line for each run, as its accounting has.
func TestJobUseAgreesWithRealSlurm(t *testing.T) {
	s := startSlurm(t, currentRoll)
	build := exec.Command("go", "build", "-o", s.root+guestapi.JobHistory.Path(), "vcn/rolls/vcnguest")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	realslurm.Output(t, build)
	s.Run(`mkdir -p /run/vcn-slurmctld
sed -i '/^NodeName=compute-0/s/$/ Gres=gpu:a100:2/; s/State=FUTURE/Port=6820/; s|spool/slurmd|spool/slurmd-%n|' /etc/slurm/slurm.conf
printf 'SlurmdPidFile=/run/slurmd-%%n.pid\nAuthInfo=cred_expire=5\n' >>/etc/slurm/slurm.conf
printf 'GresTypes=gpu\nJobCompType=jobcomp/filetxt\nJobCompLoc=/tmp/completions\n' >>/etc/slurm/slurm.conf
mknod /tmp/gpu0 c 1 3; mknod /tmp/gpu1 c 1 5
echo 'NodeName=compute-0 Name=gpu Type=a100 File=/tmp/gpu[0-1]' >/etc/slurm/gres.conf
scontrol shutdown; sleep 2; slurmd -N compute-0; slurmd -N compute-1`)
	s.Await("sinfo -h -N -o '%T %G' | xargs", "idle gpu:a100:2 idle (null)")
	s.Run(`cd /tmp
sbatch -J requeued -c 3 --wrap 'sleep 15'
sbatch -J array --array=1-4%2 -c 2 --wrap 'sleep 4'
sbatch -J gpus --gres=gpu:2 --wrap 'sleep 5'
sbatch -J cancelled --hold -c 8 --wrap true; scancel -n cancelled
sbatch -J mixed -c 1 : -J mixed -c 2 --wrap 'sleep 6'`)
	const note = "/usr/lib/vcn/job-history use >/dev/null; "
	s.Await("squeue -h -j 1 -o %T", "RUNNING")
	s.Run("sleep 3; " + note + "sleep 4; scontrol requeue 1")
	s.Await("squeue -h -j 1 -o %T", "PENDING")
	s.Run("sleep 3; " + note)
	s.Await("sleep 2; "+note+"squeue -h", "")

	var use guestapi.JobUse
	if err := json.Unmarshal([]byte(s.Run("/usr/lib/vcn/job-history use")), &use); err != nil {
		t.Fatal(err)
	}
	var cores, gpus, wantCores, wantGPUs int64
	for _, f := range use.Figures {
		cores, gpus = cores+f.CPUSeconds, gpus+f.GPUSeconds["a100"]
	}
	completions := s.Run("cat /tmp/completions")
	for line := range strings.Lines(completions) {
		fields := map[string]string{}
		for field := range strings.FieldsSeq(line) {
			name, value, _ := strings.Cut(field, "=")
			fields[name] = value
		}
		seconds, _ := strconv.ParseInt(s.Run("echo $(($(date -d "+fields["EndTime"]+" +%s) - $(date -d "+fields["StartTime"]+" +%s)))"), 10, 64)
		count, _ := strconv.ParseInt(fields["ProcCnt"], 10, 64)
		if wantCores += count * seconds; fields["Name"] == "gpus" {
			wantGPUs = 2 * seconds
		}
	}
	// The requeued job of three cores takes a moment to complete.
	if cores < wantCores || cores > wantCores+3*2 || gpus != wantGPUs || gpus == 0 {
		t.Errorf("the jobs have held %d core and %d GPU seconds, want %d and %d, of\n%s", cores, gpus, wantCores, wantGPUs, completions)
	}
	t.Log(cores, wantCores, gpus, completions)
}
