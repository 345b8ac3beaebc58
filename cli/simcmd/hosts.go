package simcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/simulate"
)

const wantHosts = "such as 10:cpus=64,memory=256GiB,classes=compute+storage,storage=4TiB"

// parseSimulateHost reads COUNT:key=value,... It returns what is wanted instead, if the text
// is not right. n numbers hosts without a name.
func parseSimulateHost(text string, n int) (h simulate.Host, want string) {
	h = simulate.Host{Name: fmt.Sprintf("more%d", n), Classes: []api.Class{api.ClassCompute}}
	count, rest, ok := strings.Cut(text, ":")
	var err error
	if h.Count, err = strconv.Atoi(strings.TrimSpace(count)); !ok || err != nil || h.Count < 1 || h.Count > simulate.HostsMax {
		return h, "a number of hosts and what they are, " + wantHosts
	}
	if key := app.KeyTwice(rest); key != "" {
		return h, key + " only once"
	}
	for pair := range strings.SplitSeq(rest, ",") {
		key, value, _ := strings.Cut(pair, "=")
		var err error
		switch key {
		case "cpus":
			h.CPUs, err = strconv.Atoi(strings.TrimSpace(value))
		case "memory":
			h.Memory, err = api.ParseSize(value)
		case "storage":
			h.Storage, err = api.ParseSize(value)
		case "name":
			h.Name = value
		case "domain":
			h.FailureDomain = value
		case "devices":
			h.Devices, err = app.JoinedDevices(value)
		case "labels":
			h.Labels = app.JoinedLabels(value)
		case "classes":
			h.Classes = nil
			for c := range strings.SplitSeq(value, "+") {
				h.Classes = append(h.Classes, api.Class(c))
			}
		default:
			return h, "cpus, memory, storage, classes, devices (a100:4+ib), labels (ib+fast), name or domain, " + wantHosts
		}
		var f api.FieldError
		switch {
		case errors.As(err, &f):
			return h, key + " " + f.Want
		case err != nil:
			return h, key + " as a whole number, " + wantHosts
		}
	}
	return h, wrongHost(h)
}

// wrongHost returns what is wanted of a host, or "" if the host is right.
func wrongHost(h simulate.Host) string {
	switch {
	case h.CPUs < 1 || h.CPUs > 1<<20:
		return "cpus of 1 to 1048576"
	case h.Memory < 1:
		return "memory, such as 256GiB"
	case len(h.Classes) == 0:
		return "classes: gateway, compute, storage"
	}
	for pool, n := range h.Devices.All() {
		if n < 0 || n > simulate.HostDevicesMax {
			return fmt.Sprintf("at most %d devices of %s", simulate.HostDevicesMax, pool)
		}
	}
	for _, c := range h.Classes {
		if c != api.ClassGateway && c != api.ClassCompute && c != api.ClassStorage {
			return fmt.Sprintf("classes of gateway, compute and storage, not %q", string(c))
		}
		if c == api.ClassStorage && h.Storage < 1 {
			return "storage of what is of class storage, such as 4TiB"
		}
	}
	return ""
}

// readHosts reads the file of --hosts.
func readHosts(a *app.App, path string) ([]simulate.Host, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, app.Usage("cannot read the hosts: "+err.Error(), "Check the path after --hosts")
	}
	defer file.Close()
	var list struct {
		Hosts []simulate.Host `json:"hosts"`
	}
	if err := api.ReadStrict(file, simulateFileMax, &list); err != nil {
		var p *api.Problem
		if errors.As(err, &p) {
			p.Detail, p.Next = path+": "+p.Detail, "An example is in: vcnctl simulate --help"
			return nil, p
		}
		return nil, app.Usage("cannot read the hosts: "+err.Error(), "Check the path after --hosts")
	}
	var errs []api.FieldError
	total := 0
	for i, h := range list.Hosts {
		total += max(h.Count, 1)
		if want := wrongHost(h); want != "" {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf("hosts[%d]", i), Value: h.Name, Want: want})
		}
		if h.Name == "" || h.Count < 0 || h.Count > simulate.HostsMax || total > simulate.HostsMax {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf("hosts[%d]", i), Value: h.Name, Want: fmt.Sprintf("a name, and a count of 1 to %d in all", simulate.HostsMax)})
		}
		if len(errs) > 20 {
			break
		}
	}
	if len(list.Hosts) == 0 {
		errs = append(errs, api.FieldError{Field: "hosts", Want: "at least one host"})
	}
	if len(errs) > 0 {
		return nil, app.Usage(path+": invalid hosts", "An example is in: vcnctl simulate --help", errs...)
	}
	return list.Hosts, nil
}

// hostsThereAre returns the hosts of a list that are members and can carry something.
func hostsThereAre(list []api.Host) []simulate.Host {
	out := []simulate.Host{}
	for _, h := range list {
		if h.Status != "left" && h.CPUs > 0 && h.Memory > 0 {
			devices := map[string]int{}
			for _, d := range h.Devices {
				devices[d.Pool] = h.InService(d.Pool)
			}
			out = append(out, simulate.Host{Name: h.Name, Classes: h.Classes, CPUs: h.CPUs, Memory: h.Memory, Storage: h.Storage, FailureDomain: h.FailureDomain,
				Devices: api.DevicesOf(devices), Labels: api.LabelsOf(h.Labels...), Rates: h.Rates})
		}
	}
	return out
}

// fetchHosts gives the cases that name no hosts those there are.
func fetchHosts(ctx context.Context, a *app.App, cases []simulateCase) error {
	var there []simulate.Host
	for i := range cases {
		if cases[i].hosts != nil {
			continue
		}
		if there == nil {
			list, err := app.Ask(ctx, a, "the list of hosts", func(c *client.Client) ([]api.Host, error) { return c.ListHosts(ctx) })
			var p *api.Problem
			if errors.As(err, &p) && p.Code == api.CodeForbidden {
				p.Next = "Say which hosts there are with --hosts FILE. A project's token shows neither the hosts nor what others hold of them: use an operator's for the whole calendar."
			}
			if err != nil {
				return err
			}
			there = hostsThereAre(list)
		}
		cases[i].hosts = there
	}
	return nil
}
