#!/bin/sh
# What a job starts by ssh belongs to that job. A person's login does not, because it would end with the job.
set -eu
cat >>/etc/pam.d/sshd <<'END'

account [success=1 default=ignore] pam_listfile.so quiet item=rhost sense=allow onerr=succeed file=/etc/slurm/submit-hosts
account optional pam_slurm_adopt.so action_no_jobs=ignore action_unknown=allow log_level=error
END
