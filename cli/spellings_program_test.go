package cli

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/simulate"
	"vcn/daemon/config"
	"vcn/rolls"
	"vcn/test/spellings"
)

// makersByName lets a case build only its own command. The whole tree would take most of the test's time.
var makersByName = sync.OnceValue(func() map[string]commandMaker {
	makers := map[string]commandMaker{}
	for _, t := range allTasks {
		for _, newCommand := range t.commands {
			makers[newCommand(&app.App{}).Name()] = newCommand
		}
	}
	return makers
})

// spellingsProgram is this code for test/spellings. The recorder compiles it without the other tests.
var spellingsProgram = spellings.Program{
	Command: func(name string, host http.RoundTripper, getenv func(string) string, zone *time.Location) *cobra.Command {
		a := &app.App{
			Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: getenv,
			Now: time.Now, Zone: zone, PollEvery: time.Minute, BeatEvery: time.Minute, PatienceAfter: time.Minute,
			AtTerminal: func() bool { return false },
			Transport:  host,
			Direct: func(context.Context, string, string) (net.Conn, error) {
				return nil, errors.New("a command that dials belongs into parseOnly of test/spellings")
			},
		}
		if only, ok := makersByName()[name]; ok {
			return rootWith(a, []task{{setUp, []commandMaker{only}}})
		}
		return rootCommand(a)
	},
	LoadConfig: func(path string) (any, error) { return config.Load(path) },
	FileTypes: map[string]reflect.Type{
		"project.yaml": reflect.TypeFor[api.ProjectSpec](),
		"spec.yaml":    reflect.TypeFor[api.Spec](),
		"roll.yaml":    reflect.TypeFor[rolls.Roll](),
		"vcnd.yaml":    reflect.TypeFor[config.Config](),
		"hosts.yaml": reflect.TypeFor[struct {
			Hosts []simulate.Host `json:"hosts"`
		}](),
	},
}
