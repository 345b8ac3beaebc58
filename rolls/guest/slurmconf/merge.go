package slurmconf

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// fixedKeys are the global settings on which the queue, the start of the daemons or vcn's own programs depend.
var fixedKeys = []string{
	"AuthType", "ClusterName", "ControlAddr", "ControlMachine", "CredType", "FirstJobId", "SelectType", "SlurmctldHost", "SlurmctldLogFile",
	"SlurmctldPidFile", "SlurmctldPort", "SlurmdPidFile", "SlurmdPort", "SlurmdSpoolDir", "SlurmdUser", "SlurmUser", "StateSaveLocation",
}

// requiredWords are added to the owner's lists, which replace vcn's.
var requiredWords = []setting{{"DebugFlags", "NO_CONF_HASH"}, {"JobSubmitPlugins", "lua"}, {"SlurmdParameters", "config_overrides"}}

// standardPartition is the partition that each cluster has.
var standardPartition = entry{{partitionKey, "all"}, {"Nodes", "ALL"}, {"Default", "YES"}, {"OverTimeLimit", "3"}, {"State", "UP"}}

// config is the content of MergedFile.
type config struct {
	globals    []entry
	nodes      []entry
	nodeSets   []entry // and DownNodes
	partitions []entry
	known      map[string]bool // the names that a list of nodes may have
	remarks    []string        // for the owner; none is an error
}

// merge applies the owner's settings to the entries of NodesFile.
func merge(vcn, owner []entry) (*config, error) {
	c := &config{known: map[string]bool{}}
	for _, e := range vcn {
		if !e[0].is(nodeKey) {
			c.setGlobal(e[0])
			continue
		}
		names, err := expand(e.name())
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, e)
		for _, name := range names {
			c.known[name] = true
		}
	}
	for _, e := range owner {
		if e[0].is(nodeSetKey) {
			c.known[e.name()] = true
		}
	}
	if indexOfPartition(owner, standardPartition.name()) < 0 {
		c.partitions = []entry{standardPartition}
	}
	globals := map[string]string{}
	for _, e := range owner {
		if err := c.add(e); err != nil {
			return nil, fmt.Errorf("%.60s: %w", e[:1], err)
		}
		key := strings.ToLower(e[0].key)
		if earlier, repeated := globals[key]; repeated && !e.isRecord() && earlier != e[0].value {
			c.remarks = append(c.remarks, fmt.Sprintf("%.60s replaces the earlier value %.60s; to have both, join them in one line", e, earlier))
		}
		globals[key] = e[0].value
	}
	c.keepOneDefault()
	return c, nil
}

func (c *config) add(e entry) error {
	switch first := e[0]; {
	case first.is(fixedKeys...):
		return fmt.Errorf("vcn sets %s; remove that line", first.key)
	case first.is(partitionKey):
		return c.setPartition(e)
	case first.is(nodeKey):
		return c.changeNodes(e)
	case first.is(nodeSetKey):
		return c.addNodeSet(e, "Nodes")
	case first.is(downNodesKey):
		return c.addNodeSet(e, downNodesKey)
	default:
		c.setGlobal(first)
		return nil
	}
}

func (c *config) setGlobal(s setting) {
	for _, required := range requiredWords {
		words := strings.Split(strings.Trim(s.value, `"`), ",")
		if s.is(required.key) && !slices.Contains(words, required.value) {
			s.value = strings.Trim(strings.Join(append(words, required.value), ","), ",")
		}
	}
	c.globals = append(slices.DeleteFunc(c.globals, func(e entry) bool { return e[0].is(s.key) }), entry{s})
}

func indexOfPartition(entries []entry, name string) int {
	return slices.IndexFunc(entries, func(e entry) bool { return e[0].is(partitionKey) && e.name() == name })
}

// isDefaults reports whether a record has the defaults for the records after it.
func isDefaults(e entry) bool { return strings.EqualFold(e.name(), "DEFAULT") }

// setPartition adds a partition, or changes one that has been named before.
func (c *config) setPartition(e entry) error {
	e, err := c.dropUnknownNodes(e, "Nodes")
	if err != nil {
		return err
	}
	switch i := indexOfPartition(c.partitions, e.name()); {
	case i >= 0 && !isDefaults(e):
		c.partitions[i] = c.partitions[i].with(e...)
	case e.name() == standardPartition.name():
		c.partitions = append(c.partitions, standardPartition.with(e...))
	default:
		c.partitions = append(c.partitions, e)
	}
	return nil
}

// keepOneDefault lets a default partition of the owner's replace the standard one.
func (c *config) keepOneDefault() {
	standard := indexOfPartition(c.partitions, standardPartition.name())
	for i, e := range c.partitions {
		if i != standard && strings.EqualFold(e.get("Default"), "YES") {
			c.partitions[standard] = c.partitions[standard].without("Default")
		}
	}
}

// keepForJobs adds a partition that the settings no longer have. Its jobs go on, and it takes no new ones.
func (c *config) keepForJobs(former entry) {
	kept := entry{former[0], {"Nodes", "ALL"}, {"Default", "NO"}, {"State", "DRAIN"}}
	for _, s := range former {
		if s.is("Nodes", "MaxTime", "DefaultTime") { // another setting may be why Slurm has refused it
			kept = kept.with(s)
		}
	}
	_ = c.setPartition(kept) // its list of nodes was valid before
}

func (c *config) addNodeSet(e entry, listKey string) error {
	e, err := c.dropUnknownNodes(e, listKey)
	if err == nil && (listKey != downNodesKey || e.name() != "") {
		c.nodeSets = append(c.nodeSets, e)
	}
	return err
}

// dropUnknownNodes removes the names that Slurm would refuse from a record's list of nodes.
func (c *config) dropUnknownNodes(e entry, listKey string) (entry, error) {
	list := e.get(listKey)
	if list == "" || strings.EqualFold(list, "ALL") {
		return e, nil
	}
	names, err := expand(list)
	if err != nil {
		return nil, err
	}
	known, unknown := divide(names, func(name string) bool { return c.known[name] })
	if len(unknown) == 0 {
		return e, nil
	}
	c.remarks = append(c.remarks, fmt.Sprintf("%.60s: the cluster has no worker %.100s at present", e[:1], strings.Join(unknown, ", ")))
	return e.with(setting{listKey, `"` + strings.Join(known, ",") + `"`}), nil
}

// changeNodes gives the settings of a record to the workers that it names.
func (c *config) changeNodes(e entry) error {
	if e.get("State") != "" {
		return errors.New("vcn sets the State of workers; remove it")
	}
	named := func(string) bool { return true }
	if !isDefaults(e) {
		known, err := c.dropUnknownNodes(e, nodeKey)
		if err != nil {
			return err
		}
		names, _ := expand(known.name()) // dropUnknownNodes has checked the list
		named = func(name string) bool { return slices.Contains(names, name) }
	}
	var nodes []entry
	for _, group := range c.nodes {
		names, _ := expand(group.name()) // merge has checked the list
		changed, same := divide(names, named)
		if len(changed) == 0 {
			nodes = append(nodes, group)
			continue
		}
		nodes = append(nodes, group.with(e...).with(setting{nodeKey, strings.Join(changed, ",")}))
		if len(same) > 0 {
			nodes = append(nodes, group.with(setting{nodeKey, strings.Join(same, ",")}))
		}
	}
	c.nodes = nodes
	return nil
}

func divide(names []string, test func(string) bool) (passed, failed []string) {
	for _, name := range names {
		if test(name) {
			passed = append(passed, name)
		} else {
			failed = append(failed, name)
		}
	}
	return passed, failed
}

func (c *config) String() string {
	return "# vcn writes this file from nodes.conf and local.conf. Change local.conf.\n" +
		format(slices.Concat(c.globals, c.nodes, c.nodeSets)) + "Include " + slotFile + "\n" + format(c.partitions)
}
