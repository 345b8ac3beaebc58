package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"reflect"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
	"vcn/internal/version"
)

// Names of the security schemes in the OpenAPI document.
const (
	securityName     = "token"
	securityFeedName = "feed"
)

func apiConfig() huma.Config {
	registry := huma.NewMapRegistry(schemaPrefix, huma.DefaultSchemaNamer)
	// huma does not inline a struct whose json tag says so, and would refuse
	// what encoding/json takes.
	registry.RegisterTypeAlias(reflect.TypeFor[api.WorkerGroup](), reflect.TypeFor[workerGroup]())
	registry.RegisterTypeAlias(reflect.TypeFor[api.Quantity](), reflect.TypeFor[quantity]())
	registry.RegisterTypeAlias(reflect.TypeFor[api.Devices](), reflect.TypeFor[map[string]int]())
	registry.RegisterTypeAlias(reflect.TypeFor[api.Labels](), reflect.TypeFor[[]string]())
	return huma.Config{
		OpenAPI: &huma.OpenAPI{
			OpenAPI: "3.1.0",
			Info: &huma.Info{
				Title: "vcn", Version: version.Number,
				Description: "Virtual clusters by reservation. Any host of the cluster of hosts answers; what changes something is carried out by the one that leads. " +
					"Errors are application/problem+json (RFC 9457) with a code for programs and a next step for people. " +
					"Bodies may be JSON or YAML; unknown fields are refused. Later releases add fields to answers, so clients must ignore those that they do not know.",
			},
			Components: &huma.Components{
				Schemas: registry,
				SecuritySchemes: map[string]*huma.SecurityScheme{
					securityName:     {Type: "http", Scheme: "bearer", Description: "A token made by vcnctl token create: operator, project or join. Or vcn.link.CODE for a personal link. Or the session of a person, who chooses among several projects with the header X-Vcn-Project."},
					securityFeedName: {Type: "apiKey", In: "query", Name: "feed", Description: "The key of a feed, made by vcnctl calendar feed."},
				},
			},
		},
		Formats:       map[string]huma.Format{"application/json": answerFormat, "json": answerFormat},
		DefaultFormat: "application/json",
		// Unknown query parameters are refused like unknown fields.
		RejectUnknownQueryParameters: true,
	}
}

// workerGroup is api.WorkerGroup as encoding/json reads it, for the schema.
type workerGroup struct {
	Name  string `json:"name,omitempty" doc:"prefix of the node names, 1-30 of a-z, 0-9 and '-'; default compute"`
	Count int    `json:"count" minimum:"0" maximum:"1000" doc:"1-1000; with upTo also 0, and in a run with no other group for jobs"`
	api.NodeShape
	Appliance string `json:"appliance,omitempty" doc:"kind of node: worker, login (people work there), data (it serves storage) or one that a roll defines. No scheduler starts jobs on login and data nodes; default worker"`
	Boot      string `json:"boot,omitempty" enum:"clone,network" doc:"clone: each disk is a copy of the image. network: each node gets an empty disk and installs itself from the frontend; default clone"`
	Disks     string `json:"disks,omitempty" enum:"shared,local" doc:"shared: each disk is on a storage host, and follows its node to another host. local: it is on the node's own host, and a node that has to leave its host gets a new one; default shared"`

	Devices   api.Devices `json:"devices,omitempty" doc:"devices of each worker by pool, such as {a100: 2}, at most 16; default: none"`
	Needs     api.Labels  `json:"needs,omitempty" doc:"labels that the workers' hosts must have, such as [ib]; default: none"`
	Dedicated bool        `json:"dedicated,omitempty" doc:"each worker has whole cores to itself, and huge pages, on the NUMA node of its devices; cpus must be even; default false"`

	UpTo      int  `json:"upTo,omitempty" doc:"the group grows to so many workers while jobs wait, as far as calendar, quota and budget allow. These extra workers go when they are idle; default: it does not grow"`
	ExtraOnly bool `json:"extraOnly,omitempty" doc:"with count: 1, the same as count: 0. Answers have this form, because their count is never below 1; default false"`
}

// quantity is api.Quantity's schema.
type quantity string

// Schema describes a number of bytes with a binary unit.
func (quantity) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Type: huma.TypeString, Format: "quantity", Pattern: `^(0|[0-9]+(KiB|MiB|GiB|TiB|B))?$`,
		Examples: []any{"4GiB"}, Description: "a number of bytes with a binary unit: 512MiB, 4GiB"}
}

// operation describes one route. text is its description; who may call it
// follows from its action. more are statuses of errors beside those of every route.
func operation(id, method, path, summary, text string, status int, action caller.Action, more ...int) huma.Operation {
	op := huma.Operation{
		OperationID: id, Method: method, Path: path, Summary: summary, Description: text, DefaultStatus: status,
		Metadata:   map[string]any{},
		Extensions: map[string]any{extensionAction: action},
		Errors: append([]int{http.StatusUnauthorized, http.StatusForbidden, http.StatusMisdirectedRequest,
			http.StatusUnprocessableEntity, http.StatusTooManyRequests, http.StatusServiceUnavailable}, more...),
		Security:  []map[string][]string{{securityName: {}}},
		Responses: map[string]*huma.Response{strconv.Itoa(status): {Description: http.StatusText(status)}},
	}
	if method != http.MethodGet && method != http.MethodDelete && method != http.MethodPut {
		op.Errors = append(op.Errors, http.StatusGatewayTimeout) // see outcomeUnknown
	}
	if method == http.MethodGet {
		op.Responses[strconv.Itoa(status)].Headers = map[string]*huma.Header{api.HeaderStale: {
			Description: "true: no host leads now, and the answer is of this host's own state, which may be behind. " + api.HeaderStateTime + " then has the time of that state's last change",
			Schema:      &huma.Schema{Type: huma.TypeString, Enum: []any{"true"}},
		}}
	}
	return op
}

// jsonAnswer describes an answer of one of some types, where no handler's type
// tells it.
func jsonAnswer(g anyGroup, description string, types ...reflect.Type) *huma.Response {
	index, _ := reflect.TypeFor[Indexed]().FieldByName("Index")
	schemas := g.server().api.OpenAPI().Components.Schemas
	schema := &huma.Schema{}
	for _, t := range types {
		schema.OneOf = append(schema.OneOf, schemas.Schema(t, true, ""))
	}
	if len(types) == 1 {
		schema = schema.OneOf[0]
	}
	return &huma.Response{
		Description: description,
		Content:     map[string]*huma.MediaType{"application/json": {Schema: schema}},
		Headers:     map[string]*huma.Header{api.HeaderIndex: {Schema: huma.SchemaFromField(schemas, index, "")}},
	}
}

// add registers an operation whose handler may return any error. An answer beside an error is dropped.
// It panics if no token may do the operation's action, or if a change lacks repeats.
func add[I, O any](g anyGroup, op huma.Operation, h func(context.Context, *I) (*O, error)) {
	s := g.server()
	if s.only != "" && s.only != op.OperationID {
		return
	}
	if kindsFor(actionOf(&op)) == "" {
		panic("operation " + op.OperationID + " names no action that a token may do: see internal/caller/rights.go")
	}
	if op.Method != http.MethodGet && op.Metadata[metaRepeat] == nil {
		panic("operation " + op.OperationID + " does not state when it may be repeated: wrap it in repeats")
	}
	describeRevision(&op)
	op.MaxBodyBytes = bodyLimit(&op) + 1 // huma refuses a body of exactly this size
	huma.Register(s.api, op, func(ctx context.Context, in *I) (*O, error) {
		if p := admissionOf(ctx).refusal; p != nil {
			return nil, s.failure(op.OperationID, p)
		}
		out, err := h(ctx, in)
		if err != nil {
			return nil, s.failure(op.OperationID, err)
		}
		return out, nil
	})
}

// describeStreamedBody adds a body to the description of an operation that is registered already, so that huma does not
// read the body.
func (s *Server) describeStreamedBody(op huma.Operation, body *huma.RequestBody) {
	if s.only == "" {
		operationsByPattern(s.api.OpenAPI())[op.Method+" "+op.Path].RequestBody = body
	}
}

// websocketResponse describes an open websocket and its text messages. OpenAPI has no place for them, and huma leaves
// out each schema that nothing refers to, so an extension lists them.
func (s *Server) websocketResponse(description string, messages ...reflect.Type) *huma.Response {
	var schemas []*huma.Schema
	for _, message := range messages {
		schemas = append(schemas, s.api.OpenAPI().Components.Schemas.Schema(message, true, ""))
	}
	return &huma.Response{Description: description, Extensions: map[string]any{"x-messages": schemas}}
}

// addBody registers an operation with a body of type B, which is read strictly
// by the contract's own reader: one set of messages for files, flags and requests.
func addBody[B, I, O any](g anyGroup, op huma.Operation, h func(context.Context, *I) (*O, error)) *huma.RequestBody {
	schema := g.server().api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[B](), true, "")
	op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
		"application/json": {Schema: schema}, "application/yaml": {Schema: schema}}}
	op.SkipValidateBody = true
	op.Errors = append(op.Errors, http.StatusRequestEntityTooLarge, http.StatusConflict)
	add(g, op, h)
	return op.RequestBody // which is required, unless the caller says otherwise
}

// BodyIn is embedded in the input of an operation with a body.
type BodyIn struct{ RawBody []byte }

// read decodes the body, within the limit of the operation that ctx belongs to.
func (in BodyIn) read(ctx context.Context, into any) error {
	return api.ReadStrict(bytes.NewReader(in.RawBody), bodyLimit(admissionOf(ctx).op), into)
}

// bodyReader is an input that embeds BodyIn.
type bodyReader interface {
	read(ctx context.Context, into any) error
}

// handler answers a request whose body, a B, was read.
type handler[I, B, O any] = func(ctx context.Context, in *I, body B) (*O, error)

// addRequest is addBody for a handler that gets the body once it is read.
func addRequest[I bodyReader, B, O any](g anyGroup, op huma.Operation, h handler[I, B, O]) {
	addBody[B](g, op, func(ctx context.Context, in *I) (*O, error) {
		var body B
		if err := (*in).read(ctx, &body); err != nil {
			return nil, err
		}
		return h(ctx, in, body)
	})
}

// addJSON registers an operation that has a body and no parameters.
func addJSON[B, O any](g anyGroup, op huma.Operation, h func(context.Context, B) (O, error)) {
	addRequest(g, op, func(ctx context.Context, _ *BodyIn, body B) (*oneOf[O], error) {
		out, err := h(ctx, body)
		return answerOf(g, out, err)
	})
}

// failure makes an answer of an error. What no asker can do anything about is
// logged here and only here.
func (s *Server) failure(operation string, err error) error {
	p := asProblem(err)
	if p.Code == api.CodeInternal {
		s.cfg.Log.Error("request failed", "operation", operation, "err", err)
	}
	return (*problem)(p)
}

// Indexed is embedded in answers that say which state they reflect. It is exported,
// like the other embedded ones, because huma does not look into unexported fields.
type Indexed struct {
	Index string `header:"X-Vcn-Index" doc:"Raft index that the answer reflects"`
}

func at(index uint64) Indexed { return Indexed{strconv.FormatUint(index, 10)} }

type oneOf[T any] struct {
	Indexed
	Body T
}

type nothing struct{}

// answerOf returns a body with the index that the state has now.
func answerOf[T any](g anyGroup, body T, err error) (*oneOf[T], error) {
	return &oneOf[T]{at(g.server().cfg.State.View().Index()), body}, err
}
