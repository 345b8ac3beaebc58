// Package associations registers the cluster's accounts in Slurm's database, so that each job is counted for its user.
//
// An account works before it is registered, also while the database is down. Until then job_submit.lua holds its jobs,
// and Register releases them.
//
// Each account is registered once, and none is removed. So the admin's changes in the database stay, and the jobs of a
// removed account keep its name.
package associations
