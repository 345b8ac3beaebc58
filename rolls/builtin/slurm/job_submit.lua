-- Says at once why a job would wait or be refused; and marks the jobs that go on until the
-- cluster's slot ends, for slurm-slot, open-jobs and vcn's comparison.
local function sends_mail()
	for line in io.lines("/etc/slurm/accounting.conf") do
		if line:match("^%s*[Mm]ail[Pp]rog%s*=%s*/bin/true%s*$") then return false end
	end
	return true
end

local function read(path)
	local file = io.open(path)
	if not file then return "" end
	local text = file:read("*a")
	file:close()
	return text
end

local function contents(name) return read("/etc/slurm/" .. name) end

-- configuration returns the text of a file of Slurm's settings, with the files that it includes.
local function configuration(path)
	return (read(path or "/etc/slurm/slurm.conf"):gsub("\nInclude (%S+)", function(name) return "\n" .. configuration(name) end))
end

-- downtimes returns what the frontend's host has announced: lines "down START END WORKERS", and "fitting TIME" for
-- a time shortly before the next of them.
local function downtimes() return read("/var/lib/slurm/slurmctld/vcn-downtimes") end

-- number returns a field of a job, or the default if the job leaves it unset.
local function number(value, default)
	if not value or value == 0 or value == slurm.NO_VAL16 or value == slurm.NO_VAL then return default end
	return value
end

local function touch(name)
	local file = io.open("/var/lib/slurm/slurmctld/" .. name, "w")
	if file then file:close() end
end

-- bound returns minutes: how far ahead extra workers are booked, the limit with which a job without one waits, and
-- how much of that it is sure of. It returns nil if the cluster has no such bound.
local function bound()
	local longest, limit, sure = contents("extra-for"):match("(%d+) (%d+) (%d+)")
	return tonumber(longest or ""), tonumber(limit or ""), tonumber(sure or "")
end

-- takes_advice is false if a program may read what sbatch says; see /usr/local/bin/sbatch.
local function takes_advice(job) return job.script and job.environment.SLURM_VCN_ADVICE end

-- minutes_left returns the rest of the slot.
local function minutes_left() return ((tonumber(contents("slot-end")) or 0) - os.time()) / 60 end

-- partitions_of returns the partitions that a job asks for, in its order.
local function partitions_of(job, partitions)
	local asked = {}
	for name in (job.partition or ""):gmatch("[^,]+") do asked[#asked + 1] = partitions[name] end
	for _, partition in pairs(partitions) do
		if not job.partition and partition.flag_default == 1 then asked[1] = partition end
	end
	return asked
end

-- with_most returns the partition with the largest value in a field.
local function with_most(partitions, field)
	local best = partitions[1]
	for _, partition in ipairs(partitions) do
		if partition[field] > best[field] then best = partition end
	end
	return best
end

-- default_of returns the limit that partitions give a job without one, or nil. It is the first DefaultTime, but at most
-- the least MaxTime that the owner has set, so that the job can start in each of them.
local function default_of(partitions)
	local default, most
	for _, partition in ipairs(partitions) do
		if not default and partition.default_time ~= slurm.NO_VAL then default = partition.default_time end
		if partition.max_time + 5 < minutes_left() then most = math.min(partition.max_time, most or partition.max_time) end
	end
	return default and math.min(default, most or default) or most
end

-- shorten lets a job without a limit start before a downtime. The host gives it the rest of the slot once it runs.
local function shorten(job)
	local now, slot_end = os.time(), tonumber(contents("slot-end"))
	local fitting = tonumber(downtimes():match("fitting (%d+)") or "")
	if not fitting or not slot_end or fitting < now + 1800 then return end
	if number(job.time_min, 0) > 0 then return end
	job.time_limit = math.floor((fitting - now) / 60)
	job.admin_comment = "runs until the slot ends, shortened"
end

-- warn_of_downtime names the first downtime of all workers that a job of so many minutes would run into.
local function warn_of_downtime(job, minutes)
	local begin = math.max(os.time(), job.begin_time or 0)
	for from, to in downtimes():gmatch("down (%d+) (%d+) ALL") do
		local left = math.floor((from - begin) / 60)
		if minutes > left and tonumber(to) > begin then
			local advice = left > 2 and string.format("; to start before, ask for --time=%d or less", left - 2) or ""
			slurm.log_user("this job waits: the workers are off from %s to %s, and it would not end before%s",
				os.date("%Y-%m-%d %H:%M", tonumber(from)), os.date("%Y-%m-%d %H:%M %Z", tonumber(to)), advice)
			return
		end
	end
end

-- open_end gives a job without a limit a short one, with which it fits into a gap. Once it runs, open-jobs raises that.
local function open_end(job)
	local longest, limit, sure = bound()
	local least = number(job.time_min, 0)
	job.time_limit = math.max(limit, least + limit - sure)
	job.admin_comment = string.format("no time limit; vcn has set %d minutes", job.time_limit)
	touch("vcn-open-jobs")
	if least > 0 or not takes_advice(job) then return end
	slurm.log_user("this job has no time limit. On an extra worker it is sure of %d minutes, unless the slot ends first. " ..
		"It goes on while that worker can stay, and %s. To be sure of more, ask for --time, up to %d minutes",
		sure, job.requeue == 0 and "then it ends" or "is then requeued", longest)
end

-- warn_of_bound says what to do with a job that is too long for extra workers.
local function warn_of_bound(job, minutes)
	local longest = bound()
	if not longest or minutes <= longest or longest >= minutes_left() then return end
	if job.script and not takes_advice(job) then return end
	slurm.log_user("this job gets no extra workers: it asks for %d minutes, and they are booked for at most %d (extraFor). " ..
		"It waits for a fixed worker, if the cluster has any. Ask for --time=%d or less, or for no limit", minutes, longest, longest)
end

local function enforces_limits()
	local words = configuration():lower():match("\naccountingstorageenforce=(%S+)") or ""
	return words:find("limits") or words:find("safe") or words:find("all")
end

-- no_limit is for a job that names no time limit.
local function no_limit(job, partitions)
	local longest, limit = bound()
	local partition, given = partitions[1], default_of(partitions)
	if given and #partitions > 1 then
		job.time_limit = given
		if takes_advice(job) then slurm.log_user("this job has no --time, and gets the %d minutes that all its partitions allow", given) end
	end
	if given then
		warn_of_bound(job, given)
		return warn_of_downtime(job, given)
	end
	if longest and enforces_limits() then
		-- Slurm now gives it the MaxWall of its QOS or account, which this script cannot see. If there is none, open-jobs adopts it.
		job.admin_comment = "runs until the slot ends"
		return
	end
	if longest and math.max(limit, number(job.time_min, 0) + 5) + 2 <= minutes_left() then
		open_end(job)
		warn_of_bound(job, job.time_limit)
	else
		job.admin_comment = "runs until the slot ends"
		shorten(job)
	end
	warn_of_downtime(job, math.min(job.time_limit, partition.max_time))
end

local function time_limit(job, partitions)
	if job.time_limit == slurm.INFINITE then job.time_limit = slurm.NO_VAL end
	if job.time_limit == slurm.NO_VAL then return no_limit(job, partitions) end
	local partition = with_most(partitions, "max_time")
	local least = job.time_min
	if least == 0 or least == slurm.NO_VAL then least = job.time_limit end
	if least > partition.max_time then
		slurm.log_user("this job waits: it asks for %d minutes, and a job may run for %d minutes now (PartitionTimeLimit)",
			least, partition.max_time)
	else
		warn_of_bound(job, job.time_limit)
		warn_of_downtime(job, least)
	end
end

-- begin warns of a job whose --begin leaves it too little of the slot.
local function begin(job)
	local slot_end = tonumber(contents("slot-end"))
	if not slot_end or number(job.begin_time, 0) <= os.time() then return end
	if job.begin_time + 60 * number(job.time_min, number(job.time_limit, 1)) > slot_end then
		slurm.log_user("this job waits until the slot is extended: it cannot begin at %s and be done when the slot ends, at %s",
			os.date("%Y-%m-%d %H:%M", job.begin_time), os.date("%Y-%m-%d %H:%M %Z", slot_end))
	end
end

-- array_fits is false for an array that the controller can never hold. sbatch would retry it for minutes.
local function array_fits(job)
	local most = job.array_inx and tonumber(configuration():lower():match("\n%s*maxjobcount=(%d+)") or "")
	if not most then return true end
	local tasks = 0
	for first, last, step in job.array_inx:gsub("%%.*", ""):gmatch("(%d+)%-?(%d*):?(%d*)") do
		tasks = tasks + math.floor(((tonumber(last) or first) - first) / math.max(tonumber(step) or 1, 1)) + 1
	end
	if tasks < most then return true end
	slurm.log_user("this array has %.0f tasks, and the cluster holds fewer than %d jobs (MaxJobCount): " ..
		"give each task more work, or the frontend more memory", tasks, most)
	return false
end

-- foreign explains the options of a script from another cluster. Slurm's refusals do not say what is right.
local function foreign(job, partitions)
	local names = {}
	for name in pairs(partitions) do names[#names + 1] = name end
	table.sort(names)
	for name in (job.partition or ""):gmatch("[^,]+") do
		if not partitions[name] then
			slurm.log_user("you have no partition %s here: leave out --partition, or take one of: %s", name, table.concat(names, ", "))
		end
	end
	if job.features and not configuration():lower():match("features?=") then
		slurm.log_user("/etc/slurm/local.conf gives no worker a feature: leave out --constraint")
	end
	local settings = job.licenses and configuration():lower()
	if settings and not settings:find("licenses=") and not settings:find("accounting_storage/slurmdbd") then -- sacctmgr can add licenses
		slurm.log_user("/etc/slurm/local.conf names no licenses: leave out --licenses")
	end
end

-- disk warns of a --tmp that is larger than the disks of all workers.
local function disk(job)
	local wanted, largest = number(job.pn_min_tmp_disk, 0), 0
	if wanted == 0 then return end
	for mib in configuration():lower():gmatch("tmpdisk=(%d+)") do largest = math.max(largest, tonumber(mib)) end
	if wanted > largest then
		slurm.log_user("this job cannot start: --tmp asks for %.0f MiB, and the largest disk of a worker has %.0f MiB", wanted, largest)
	end
end

-- per_worker returns the cores and the MiB that a job needs on one worker, at least.
local function per_worker(job)
	local cores = number(job.cpus_per_task, 1) * number(job.ntasks_per_node, 1)
	cores = math.max(cores, math.ceil(number(job.min_cpus, 1) / number(job.max_nodes, math.huge)))
	-- With --overcommit tasks share cores, and min_cpus counts only those.
	cores = math.max(math.min(cores, number(job.min_cpus, 1)), number(job.pn_min_cpus, 1))
	return cores, job.min_mem_per_node or cores * (job.min_mem_per_cpu or 0)
end

-- too_large returns the sizes of all workers, as text, if none of them has these cores and MiB.
local function too_large(cores, memory)
	local sizes = {}
	for line in configuration():gmatch("[^\n]+") do
		if line:lower():match("^%s*nodename=") then
			local has_cores, has_memory = line:match(" CPUs=(%d+) RealMemory=(%d+)")
			if not has_cores then return nil end -- the owner's own line
			if cores <= tonumber(has_cores) and memory <= tonumber(has_memory) then return nil end
			sizes[#sizes + 1] = "cores: " .. has_cores .. ", memory: " .. has_memory .. " MiB"
		end
	end
	if #sizes > 0 then return table.concat(sizes, "; ") end
end

-- grower names what has to grow for a job that is too large for a partition.
local function grower(partition)
	return partition.name == "all" and "the cluster" or "its partition"
end

-- size warns of a job that is larger than the cluster. It refuses none, because clusters grow.
local function size(job, partitions)
	local widest, strongest = with_most(partitions, "total_nodes"), with_most(partitions, "total_cpus")
	local cores, memory = per_worker(job)
	local sizes = too_large(cores, memory)
	if sizes then
		local needs = "cores: " .. cores
		if memory > 0 then needs = string.format("%s, memory: %.0f MiB", needs, memory) end
		slurm.log_user("this job cannot start: it needs more on one worker (%s) than any worker has (%s)", needs, sizes)
	elseif number(job.min_nodes, 0) > widest.total_nodes then
		slurm.log_user("this job cannot start until %s grows: it asks for %d nodes, and partition %s has %d",
			grower(widest), job.min_nodes, widest.name, widest.total_nodes)
	elseif number(job.min_cpus, 0) > strongest.total_cpus then
		slurm.log_user("this job waits until %s grows: it asks for %d cores, and partition %s has %d",
			grower(strongest), job.min_cpus, strongest.name, strongest.total_cpus)
	end
end

-- note_missing_mail prints nothing: some programs take a word of what sbatch says for the job's number.
local function note_missing_mail(job)
	if number(job.mail_type, 0) == 0 or job.comment or sends_mail() then return end
	job.comment = "no mail is sent without the roll accounting"
end

-- uses_functions is true for a script with a command that must be a function of its shell.
local function uses_functions(script)
	for _, word in ipairs({ "module", "ml", "conda", "mamba", "micromamba", "source%s+activate" }) do
		if script:find("%f[%w]" .. word .. "%s") then return true end
	end
	return false
end

-- provide_modules gives "module" and "conda activate" to a script of sh or bash that uses them. Its lines keep their numbers.
local function provide_modules(job)
	local shell, rest = (job.script or ""):match("^#!([^\n]*)(\n.*)$")
	if not shell or not uses_functions(rest) then return end
	local program = shell:gsub("%s+%-%a+%s*$", ""):match("[/ ](%a+)%s*$")
	if program ~= "sh" and program ~= "dash" and program ~= "bash" then return end
	local init = not shell:find("with-modules", 1, true) and io.open("/usr/lib/vcn/module.sh")
	if not init then return end
	init:close()
	job.script = "#!/usr/lib/vcn/with-modules " .. shell .. rest
end

-- report_to_run has a job tell the cluster's run, if there is one, where its output is. The script's lines keep their numbers.
local function report_to_run(job)
	local interpreter, rest = (job.script or ""):match("^#!([^\n]*)(\n.*)$")
	if not interpreter or interpreter:find("with-run", 1, true) then return end
	local id = contents("cluster-id"):match("%S*")
	local line = "#!/usr/lib/vcn/with-run " .. id .. " " .. interpreter
	local started = #line < 255 and io.open("/home/.vcn-runs/" .. id .. ".start") -- the kernel reads no longer line
	if not started then return end
	started:close()
	job.script = line .. rest
end

-- awaits_registration reports whether a job's user has an account of vcn's that is not in Slurm's database yet.
local function awaits_registration(job)
	local registrar = not job.default_account and io.open("/usr/lib/vcn/slurm-users")
	if not registrar then return false end
	registrar:close()
	local name = read("/etc/vcn/users"):match("\n(%S+) " .. string.format("%d", job.user_id) .. " ")
	return name and not ("\n" .. read("/var/lib/slurm/accounting/vcn-registered")):find("\n" .. name .. "\n", 1, true)
end

-- hold_for_registration holds a job until slurm-users has registered its user. It would be counted for nobody.
-- If Slurm enforces associations it would refuse the job, so the result is EAGAIN: sbatch and srun then try again.
local function hold_for_registration(job)
	if configuration():lower():match("\naccountingstorageenforce=[^0n]") then
		slurm.log_user("your account is new, and not in Slurm's database yet")
		return 11
	end
	job.account = job.priority == 0 and "vcn-unregistered-held" or "vcn-unregistered"
	job.priority = 0
	if job.script and not takes_advice(job) then return end
	slurm.log_user("this job is held until your new account is in Slurm's database; vcn then releases it")
end

-- announce wakes /usr/lib/vcn/queue-wait. The controller itself saves its queue up to five seconds later.
local function announce() touch("vcn-submitted") end

-- flatten_name keeps a name on one line. Whoever reads squeue would take a second line for another account's job.
local function flatten_name(job)
	if job.name and job.name:find("[\r\n]") then job.name = job.name:gsub("[\r\n]", " ") end
end

function slurm_job_submit(job, partitions, uid)
	flatten_name(job)
	if not array_fits(job) then return slurm.ERROR end
	local refusal = awaits_registration(job) and hold_for_registration(job)
	if refusal then return refusal end
	foreign(job, partitions)
	disk(job)
	note_missing_mail(job)
	provide_modules(job)
	report_to_run(job)
	local asked = partitions_of(job, partitions)
	if #asked > 0 then
		time_limit(job, asked)
		size(job, asked)
	end
	begin(job)
	announce()
	return slurm.SUCCESS
end

function slurm_job_modify(job, record, partitions, uid)
	flatten_name(job)
	return slurm.SUCCESS
end
