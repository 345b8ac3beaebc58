package spellings

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/rolls"
)

// Program is the code of one release, or today's.
type Program struct {
	// Command returns a new command tree of vcnctl, which sends its requests to host. If name is that
	// of a command, the tree may lack the others.
	Command func(name string, host http.RoundTripper, getenv func(string) string, zone *time.Location) *cobra.Command
	// LoadConfig reads and checks a vcnd.yaml. Each release returns a type of its own.
	LoadConfig func(path string) (any, error)
	// FileTypes has the Go type of each kind of file, by the name of its sample.
	FileTypes map[string]reflect.Type
}

// Case is one input: the arguments of vcnctl, or else only configFile or rollFile.
type Case struct {
	Args  []string `json:"args"`
	Input string   `json:"input,omitempty"` // the content of inputFile
}

const (
	inputFile  = "input"
	configFile = "vcnd.yaml"
	rollFile   = "roll.yaml"
)

func (c Case) String() string {
	words := slices.Clone(c.Args)
	for i, word := range words {
		if word == "" || strings.ContainsAny(word, " \n") {
			words[i] = strconv.Quote(word)
		}
	}
	if c.Input != "" {
		words = append(words, "<", strings.NewReplacer("\n", `\n`, "\r", `\r`).Replace(c.Input))
	}
	return strings.Join(words, " ")
}

// Reading is what a program has made of a case, as sorted facts such as `body.slot.for="2h"`.
type Reading []string

// reader runs cases.
type reader struct {
	Program
	t    *testing.T
	zone *time.Location
}

// newReader moves the test to a directory with the fixtures.
func newReader(t *testing.T, p Program) *reader {
	t.Chdir(t.TempDir())
	for name, content := range fixtures(t) {
		must(t, os.WriteFile(name, []byte(content), 0o600))
	}
	return &reader{Program: p, t: t, zone: readerZone(t)}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns the reading of a case, or the error with which the program refuses it.
func (r *reader) read(c Case) (facts Reading, err error) {
	switch c.Args[0] {
	case rollFile:
		facts, err = readRoll(c.Input)
	case configFile:
		facts, err = r.readConfig(c.Input)
	default:
		synctest.Test(r.t, func(t *testing.T) {
			time.Sleep(time.Until(commandTime))
			facts, err = r.runCommand(t.Context(), c)
		})
	}
	slices.Sort(facts)
	return slices.Compact(facts), err
}

func (r *reader) accepts(c Case) bool {
	_, err := r.read(c)
	return err == nil
}

// writeInput creates inputFile, and returns the function that removes it.
func (r *reader) writeInput(text string) (remove func()) {
	must(r.t, os.WriteFile(inputFile, []byte(text), 0o600))
	return func() { must(r.t, os.Remove(inputFile)) }
}

func readRoll(text string) (Reading, error) {
	roll, err := rolls.Load(fstest.MapFS{
		"tools/" + rollFile: {Data: []byte(text)},
		"tools/script":      {Data: []byte("#!/bin/sh\n")},
		"tools/key.asc":     {Data: []byte(sample("key.asc"))},
	}, "tools")
	if err != nil {
		return nil, err
	}
	return factsOfValue("roll", roll)
}

func (r *reader) readConfig(text string) (Reading, error) {
	defer r.writeInput(text)()
	config, err := r.LoadConfig(inputFile)
	if err != nil {
		return nil, err
	}
	facts, err := factsOfValue("config", config)
	// These two defaults come from the machine.
	return slices.DeleteFunc(facts, func(fact string) bool {
		field, value, _ := strings.Cut(fact, "=")
		fromMachine := field == "config.name" || field == "config.images.init"
		return fromMachine && !strings.Contains(text, value)
	}), err
}

// parsedTypes are the types of flags whose values a command may use without sending them.
var parsedTypes = []string{"bool", "int", "uint64", "float64", "size", "length", "duration"}

// runCommand runs vcnctl up to its first request that changes something, or until it waits.
func (r *reader) runCommand(ctx context.Context, c Case) (Reading, error) {
	if c.Input != "" {
		defer r.writeInput(c.Input)()
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	host := &cannedHost{stopAtOnce: c.Args[0] == "simulate"} // a simulation takes long
	root := r.Command(c.Args[0], host, getenv, r.zone)
	root.SetOut(io.Discard)
	root.SetErr(io.Discard)
	root.SetArgs(c.Args)
	cmd, _, err := root.Find(c.Args)
	if err != nil {
		return nil, err
	}
	onlyParses := slices.Contains(parseOnly, commandName(cmd))
	if onlyParses {
		cmd.RunE = func(*cobra.Command, []string) error { return nil }
	}
	err = root.ExecuteContext(ctx)
	if err != nil && !host.stopped && ctx.Err() == nil {
		return nil, err
	}
	facts := host.facts()
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if onlyParses || slices.Contains(parsedTypes, f.Value.Type()) {
			facts = append(facts, "--"+f.Name+"="+f.Value.String())
		}
	})
	return facts, nil
}

func factsOfValue(name string, value any) (Reading, error) {
	text, err := json.Marshal(value)
	return factsOfJSON(name, text), err
}

// factsOfJSON returns a fact for each value of a document. Other text has none.
func factsOfJSON(name string, text []byte) Reading {
	var tree any
	if json.Unmarshal(text, &tree) != nil {
		return nil
	}
	return appendFacts(nil, name, tree)
}

func appendFacts(facts Reading, path string, tree any) Reading {
	switch v := tree.(type) {
	case nil:
	case map[string]any:
		if len(v) == 0 {
			return append(facts, path+"={}")
		}
		for key, value := range v {
			facts = appendFacts(facts, path+"."+key, value)
		}
	case []any:
		if len(v) == 0 {
			return append(facts, path+"=[]")
		}
		for i, value := range v {
			facts = appendFacts(facts, path+"."+strconv.Itoa(i), value)
		}
	case string:
		if instant, err := time.Parse(time.RFC3339, v); err == nil {
			v = instant.UTC().Format(time.RFC3339Nano)
		}
		facts = append(facts, path+"="+strconv.Quote(v))
	default:
		facts = append(facts, fmt.Sprint(path, "=", v))
	}
	return facts
}
