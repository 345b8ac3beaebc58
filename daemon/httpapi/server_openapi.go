package httpapi

import (
	"maps"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
)

// huma makes one closed schema of each Go type. This file adds to the OpenAPI document what the types cannot say.
// It changes nothing that hosts do, because api.ReadStrict reads the bodies.

const schemaPrefix = "#/components/schemas/"

// schemaSet has the named schemas of the document.
type schemaSet map[string]*huma.Schema

// completeDocument runs when all operations are registered.
func completeDocument(doc *huma.OpenAPI) {
	schemas := schemaSet(doc.Components.Schemas.Map())
	schemas.describeBookedSpec()
	schemas.describeDefaults(doc)
	for _, op := range operationsByPattern(doc) {
		describeProjectHeader(op)
		describeDryRun(op)
		for _, answer := range op.Responses {
			for _, content := range answer.Content {
				schemas.allowNewFields(content.Schema)
			}
		}
	}
	schemas.allowNewFields(schemas["TerminalState"]) // a message of a websocket
}

// describeBookedSpec gives the specification in answers schemas of its own. It has its defaults filled in, and no count of 0.
func (all schemaSet) describeBookedSpec() {
	count := all.copySchema("WorkerGroup", "BookedWorkerGroup").Properties["count"]
	count.Minimum, count.Description = new(1.0), "1-1000; see extraOnly"
	all.copySchema("User", "BookedUser")

	spec := all.copySchema("Spec", "BookedSpec")
	spec.Properties["workers"].Items = refTo("BookedWorkerGroup")
	spec.Properties["users"].Items = refTo("BookedUser")
	spec.Properties["each"].Items = refTo("BookedUser")
	all["Course"].Properties["users"].Items = refTo("BookedUser")
	all["Reservation"].Properties["spec"].Ref = schemaPrefix + "BookedSpec"
}

// describeDefaults lets requests leave out the fields that have a default, but that Go always writes. Where an answer
// or another route needs such a field, the request gets a schema of its own.
func (all schemaSet) describeDefaults(doc *huma.OpenAPI) {
	makeOptional(all["Spec"], "frontend", "users")
	makeOptional(all["User"], "keys")
	makeOptional(all["ImageRequest"], "rolls")

	all.copySchema("Policy", "PolicyChange").Required = nil
	setBodySchema(doc.Paths[api.PathPolicy].Put, "PolicyChange")

	makeOptional(all.copySchema("ProjectSpec", "ProjectChange"), "name") // the path has it
	setBodySchema(doc.Paths[api.PathProjects+"/{name}"].Put, "ProjectChange")

	makeOptional(all.copySchema("VolumeSchedule", "VolumeScheduleChange"), "every")
	for _, field := range []string{"snapshots", "backups"} {
		all["VolumeChange"].Properties[field].Ref = schemaPrefix + "VolumeScheduleChange"
	}
}

// allowNewFields opens a schema, and all that it contains, to fields of later releases. It says so explicitly, because
// some generators take a missing additionalProperties as false.
func (all schemaSet) allowNewFields(s *huma.Schema) {
	if s == nil {
		return
	}
	switch additional := s.AdditionalProperties.(type) {
	case bool:
		if additional {
			return // visited before
		}
		s.AdditionalProperties = true
	case *huma.Schema: // the values of a map
		all.allowNewFields(additional)
	}
	all.allowNewFields(all[strings.TrimPrefix(s.Ref, schemaPrefix)])
	all.allowNewFields(s.Items)
	for _, alternative := range s.OneOf {
		all.allowNewFields(alternative)
	}
	for _, property := range s.Properties {
		all.allowNewFields(property)
	}
}

// copySchema adds a copy of a schema under a new name. The caller may change the copy and its properties.
func (all schemaSet) copySchema(from, to string) *huma.Schema {
	if all[to] != nil {
		panic("the schema " + to + " exists already: give the copy of " + from + " another name")
	}
	schema := *all[from]
	schema.Required = slices.Clone(schema.Required)
	schema.Properties = maps.Clone(schema.Properties)
	for name, property := range schema.Properties {
		schema.Properties[name] = new(*property)
	}
	all[to] = &schema
	return &schema
}

func refTo(name string) *huma.Schema { return &huma.Schema{Ref: schemaPrefix + name} }

func makeOptional(s *huma.Schema, fields ...string) {
	s.Required = slices.DeleteFunc(s.Required, func(field string) bool { return slices.Contains(fields, field) })
}

func setBodySchema(op *huma.Operation, name string) {
	for _, form := range []string{"application/json", "application/yaml"} {
		op.RequestBody.Content[form].Schema = refTo(name)
	}
}

// describeProjectHeader adds api.HeaderProject to an operation, unless its caller chooses no project. It follows the
// operation's own parameters, so that generated functions keep the order of their arguments.
func describeProjectHeader(op *huma.Operation) {
	switch actionOf(op) {
	case caller.LogIn, caller.BePerson, caller.ReadFeed:
		return
	}
	op.Parameters = append(op.Parameters, &huma.Param{Name: api.HeaderProject, In: "header", Schema: &huma.Schema{Type: huma.TypeString},
		Description: "the project to work in, if the caller has several and the request names none"})
}
