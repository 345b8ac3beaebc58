-- Says at once what would silently do nothing, or wait; and marks the jobs that go on until the
-- cluster's slot ends, for slurm-slot.
local function sends_mail()
	for line in io.lines("/etc/slurm/accounting.conf") do
		if line:match("^%s*[Mm]ail[Pp]rog%s*=%s*/bin/true%s*$") then return false end
	end
	return true
end

-- partition_of returns the partition that a job asks for, or nil if it names several.
local function partition_of(job, partitions)
	for name, partition in pairs(partitions) do
		if name == job.partition or (not job.partition and partition.flag_default == 1) then return partition end
	end
end

local function time_limit(job, partition)
	if job.time_limit == slurm.INFINITE then job.time_limit = slurm.NO_VAL end
	if job.time_limit == slurm.NO_VAL then
		if partition.default_time == slurm.NO_VAL then job.admin_comment = "runs until the slot ends" end
		return
	end
	local least = job.time_min
	if least == 0 or least == slurm.NO_VAL then least = job.time_limit end
	if least > partition.max_time then
		slurm.log_user("this job waits: it asks for %d minutes, and a job may run for %d minutes now (PartitionTimeLimit)",
			least, partition.max_time)
	end
end

function slurm_job_submit(job, partitions, uid)
	if job.mail_type and job.mail_type ~= 0 and not sends_mail() then
		slurm.log_user("this cluster sends no mail: --mail-type has no effect")
	end
	local partition = partition_of(job, partitions)
	if partition then time_limit(job, partition) end
	return slurm.SUCCESS
end

function slurm_job_modify(job, record, partitions, uid)
	return slurm.SUCCESS
end
