package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm/model"
	"vcn/internal/lazyregexp"
	"vcn/rolls/guestapi"
)

const (
	pathJobs           = "/jobs"
	jobsTimeMax        = 50 * time.Second
	jobsAnswerBytesMax = 2 << 20
)

var jobIDPattern = lazyregexp.New(`^\d+([_+]\d+|_\[[\d,:-]+\])?$`)

// jobsGrant is what the leader adds to an entrance on the routes of jobs.
type jobsGrant struct {
	Admin bool
	Apps  []api.RollApp // that the account may start
	present.JobReasons
}

type jobIn struct {
	AccountIn
	Job string `path:"job" maxLength:"4096" doc:"id of the job"`
}

func (in jobIn) check() error {
	if !jobIDPattern.MatchString(in.Job) {
		return oneWrong("job", in.Job, "the id of a job, such as 12 or 12_3")
	}
	return nil
}

type startAppIn struct {
	AccountIn
	App    string `query:"app" maxLength:"100" doc:"name of a web application that runs as a job"`
	CPUs   int    `query:"cpus" minimum:"0" maximum:"255" doc:"default 1"`
	Memory string `query:"memory" maxLength:"40" doc:"such as 8GiB; default: the share of its cores"`
	GPUs   int    `query:"gpus" minimum:"0" maximum:"255"`
}

func (s entranceRoutes) registerJobs() {
	list := accountOperation("listJobs", http.MethodGet, pathJobs, "The batch jobs of an account",
		"The frontend is asked now. An admin's list has the jobs of all accounts. 409: the cluster has no Slurm of this release.", http.StatusOK)
	list.Responses["200"].Content = jsonAnswer(s, "", reflect.TypeFor[api.JobList]()).Content
	list.Metadata[metaPolled] = true
	addForAccount(s, list, s.listJobs)

	start := accountOperation("startApp", http.MethodPost, pathJobs, "Start a web application as a job",
		"An account has one job for each application. If it exists, the answer is that job, whatever its size.", http.StatusOK)
	start.Responses["200"].Content = jsonAnswer(s, "", reflect.TypeFor[api.Job]()).Content
	addForAccount(s, start, s.startApp)

	output := accountOperation("getJobOutput", http.MethodGet, pathJobs+"/{job}/output", "The end of a job's output",
		"The file is read with the rights of the account.", http.StatusOK)
	output.Responses["200"].Content = jsonAnswer(s, "", reflect.TypeFor[api.JobOutput]()).Content
	addForAccount(s, output, s.sendJobOutput)

	addForAccount(s, accountOperation("cancelJob", http.MethodDelete, pathJobs+"/{job}", "Cancel a job",
		"An admin can cancel the jobs of all accounts. The id of an array cancels all its tasks.", http.StatusNoContent), s.cancelJob)
}

// jobsGrantFor is the leader's part of a request about jobs.
func (s entranceRoutes) jobsGrantFor(r model.Reservation, user api.User) (*jobsGrant, error) {
	if !s.source.ShowsJobs(r) {
		return nil, showsNoJobs(&r)
	}
	g := &jobsGrant{Admin: user.Admin, JobReasons: present.ReasonsOf(s.cfg.State.View(), &r)}
	for _, a := range s.source.Apps(r) {
		if a.Job && (user.Admin || !a.Admins) {
			g.Apps = append(g.Apps, a)
		}
	}
	return g, nil
}

func showsNoJobs(r *model.Reservation) error {
	if r.OnDemand() {
		return newProblem(http.StatusConflict, api.CodeConflict, r.Name+" only gives access to files, and runs no jobs",
			"look at the jobs of the cluster that ran them; they are kept after its end")
	}
	return newProblem(http.StatusConflict, api.CodeConflict, "vcn cannot show the jobs of "+r.Name, "that needs the roll slurm 1.5 or later")
}

func (s entranceRoutes) listJobs(w http.ResponseWriter, r *http.Request, at entrance, _ *AccountIn) error {
	answer, err := s.askAboutJobs(r.Context(), at, guestapi.JobsRequest{})
	if err != nil {
		return err
	}
	list := api.JobList{Items: []api.Job{}, More: answer.More, Note: answer.Note}
	for _, j := range answer.Jobs {
		list.Items = append(list.Items, present.Job(j, at.Jobs.JobReasons))
	}
	for _, size := range answer.Workers {
		list.Workers = append(list.Workers, api.JobSize{CPUs: size.CPUs, Memory: api.Quantity(size.MemoryMiB) * api.MiB, GPUs: size.GPUs})
	}
	s.reply(w, r, list, nil)
	return nil
}

func (s entranceRoutes) startApp(w http.ResponseWriter, r *http.Request, at entrance, in *startAppIn) error {
	memory, err := api.ParseSize(in.Memory)
	if err != nil || memory != 0 && memory < 64*api.MiB {
		return oneWrong("memory", in.Memory, "a size of at least 64MiB, such as 8GiB")
	}
	start := guestapi.AppStart{App: in.App, JobSize: guestapi.JobSize{CPUs: in.CPUs, MemoryMiB: int(memory / api.MiB), GPUs: in.GPUs}}
	var names []string
	for _, a := range at.Jobs.Apps {
		names = append(names, a.Name)
		if a.Name == in.App {
			start.Command = a.Start
		}
	}
	if start.Command == "" {
		return oneWrong("app", in.App, "an application that runs as a job; "+at.Cluster+" has "+cmp.Or(strings.Join(names, ", "), "none"))
	}
	answer, err := s.askAboutJobs(r.Context(), at, guestapi.JobsRequest{Start: &start})
	if len(answer.Jobs) == 0 || err != nil {
		return cmp.Or(err, at.noJobsAnswer())
	}
	s.reply(w, r, present.Job(answer.Jobs[0], at.Jobs.JobReasons), nil)
	return nil
}

func (s entranceRoutes) sendJobOutput(w http.ResponseWriter, r *http.Request, at entrance, in *jobIn) error {
	if err := in.check(); err != nil {
		return err
	}
	answer, err := s.askAboutJobs(r.Context(), at, guestapi.JobsRequest{Output: in.Job})
	if err == nil {
		s.reply(w, r, api.JobOutput{Path: answer.Path, Text: answer.Text, SkippedBytes: answer.SkippedBytes, Errors: (*api.JobErrors)(answer.Errors)}, nil)
	}
	return err
}

func (s entranceRoutes) cancelJob(w http.ResponseWriter, r *http.Request, at entrance, in *jobIn) error {
	if err := in.check(); err != nil {
		return err
	}
	_, err := s.askAboutJobs(r.Context(), at, guestapi.JobsRequest{Cancel: in.Job})
	return answerDone(w, err)
}

// askAboutJobs has the frontend carry out a request, as the account.
func (s entranceRoutes) askAboutJobs(ctx context.Context, at entrance, request guestapi.JobsRequest) (answer guestapi.JobsAnswer, err error) {
	ch, err := s.frontends.Command(ctx, at.Login, guestapi.UserJobs.Path()+" ask")
	if err != nil {
		return answer, err
	}
	defer ch.Close()
	ctx, cancel := context.WithTimeout(ctx, jobsTimeMax)
	defer cancel()
	defer context.AfterFunc(ctx, func() { ch.Close() })()
	request.Admin = at.Jobs.Admin
	_ = json.NewEncoder(ch).Encode(request) // after any failure there is no answer
	printed, _ := io.ReadAll(io.LimitReader(ch, jobsAnswerBytesMax))
	printed = bytes.TrimSpace(printed)
	answer, err = decodeJobsAnswer(printed[bytes.LastIndexByte(printed, '\n')+1:])
	switch {
	case err != nil:
		return answer, at.noJobsAnswer()
	case answer.NotFound:
		return answer, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("%.600s", answer.Refusal), "")
	case answer.Refusal != "":
		return answer, newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%.600s", answer.Refusal), "")
	}
	return answer, nil
}

func (at entrance) noJobsAnswer() error {
	return newProblem(http.StatusConflict, api.CodeConflict, "the frontend of "+at.Cluster+" has given no answer about jobs",
		"it may be starting or overloaded; try again in a moment")
}
