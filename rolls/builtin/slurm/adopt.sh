#!/bin/sh
# What a job starts by ssh belongs to that job. A person's login does not, because it would end with the job.
set -eu
# pam_systemd would move it out of the job again. Many packages bring that module, also after this script has run,
# and Debian puts it only into the file for interactive sessions.
sed -i 's/^@include common-session$/&-noninteractive/' /etc/pam.d/sshd
cat >>/etc/pam.d/sshd <<'END'

account [success=1 default=ignore] pam_listfile.so quiet item=rhost sense=allow onerr=succeed file=/etc/slurm/submit-hosts
account optional pam_slurm_adopt.so action_no_jobs=ignore action_unknown=allow log_level=error
END
