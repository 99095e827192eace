package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// The greedy tenant's calls come from the table of methods, and its keys from the reference of documents. A new
// call, field or key therefore joins the campaign by itself. No value is an address, a port or an absolute path,
// and no image has a digest, so no node asks a registry.

func pickOne[T any](g *greedyTenant, values ...T) T { return values[g.rand.IntN(len(values))] }

// methodMoves has a move for each method that a tenant's submitter may call, and one for each field of its request.
func (g *greedyTenant) methodMoves() (moves []move) {
	submitter := identity.Caller{Name: "rita", Roles: []identity.Role{identity.Submitter}, Tenants: []workload.TenantName{"red"}}
	for _, name := range slices.Sorted(maps.Keys(identity.Methods)) {
		if identity.Authorize(name, submitter) != nil {
			continue
		}
		found := must(protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(name[1:], "/", "."))))
		method := found.(protoreflect.MethodDescriptor)
		moves = append(moves, func() { g.call(name, method, g.usualRequest(method.Input()), "no field") })
		for i := range method.Input().Fields().Len() {
			field := method.Input().Fields().Get(i)
			moves = append(moves, func() {
				req := g.usualRequest(method.Input())
				g.setExtreme(req, field)
				g.call(name, method, req, string(field.Name()))
			})
		}
	}
	return moves
}

// call sends one message, and reads the answers. It leaves a stream after a moment.
func (g *greedyTenant) call(name string, method protoreflect.MethodDescriptor, req *dynamicpb.Message, extreme string) {
	ctx, cancel := context.WithTimeout(context.Background(), greedyCall)
	defer cancel()
	if method.IsStreamingServer() {
		defer time.AfterFunc(100*time.Millisecond, cancel).Stop()
	}
	defer g.logCost(name + " with an extreme in " + extreme)()
	stream, err := g.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: method.IsStreamingServer(), ClientStreams: method.IsStreamingClient()}, name, anyAnswer)
	if err == nil {
		_ = stream.SendMsg(req) // RecvMsg returns the error.
		err = stream.CloseSend()
	}
	for err == nil {
		err = stream.RecvMsg(dynamicpb.NewMessage(method.Output()))
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	g.note(name+" with an extreme in "+extreme, err)
	if strings.HasSuffix(name, "/CancelJob") {
		g.own = nil
	}
}

// usualRequest fills the fields without which most calls would be refused at once.
func (g *greedyTenant) usualRequest(of protoreflect.MessageDescriptor) *dynamicpb.Message {
	m := dynamicpb.NewMessage(of)
	kind := config.KindJob
	if strings.Contains(string(of.Name()), "Service") {
		kind = config.KindService
	}
	target := g.target()
	usual := map[protoreflect.Name]any{"id": target, "job": target, "name": "greedy", "signal": "CONT", "document": documentWith(kind, "name", "greedy"), "value": []byte("x"), "argv": "true"}
	for name, value := range usual { // Each field stands alone, so order does not matter.
		switch field := of.Fields().ByName(name); {
		case field == nil || field.Kind() != kindOf(value):
		case field.IsList():
			m.Mutable(field).List().Append(protoreflect.ValueOf(value))
		default:
			m.Set(field, protoreflect.ValueOf(value))
		}
	}
	return m
}

func kindOf(value any) protoreflect.Kind {
	if _, is := value.(string); is {
		return protoreflect.StringKind
	}
	return protoreflect.BytesKind
}

// setExtreme gives a field a value at or beyond some limit.
func (g *greedyTenant) setExtreme(m *dynamicpb.Message, field protoreflect.FieldDescriptor) {
	entries := pickOne(g, 1, 1000, 1001, g.sized(2000, 100_000))
	switch {
	case field.IsMap():
		value := g.extreme(field.MapValue(), entries)
		for i := range entries {
			key := g.extreme(field.MapKey(), entries)
			if field.MapKey().Kind() == protoreflect.StringKind {
				key = protoreflect.ValueOf(fmt.Sprint("K", i))
			}
			m.Mutable(field).Map().Set(key.MapKey(), value)
		}
	case field.IsList():
		value := g.extreme(field, entries)
		for range entries {
			m.Mutable(field).List().Append(value)
		}
	default:
		m.Set(field, g.extreme(field, 1))
	}
}

// extreme draws a value for a field, so that this many of them are near the largest message.
func (g *greedyTenant) extreme(field protoreflect.FieldDescriptor, entries int) protoreflect.Value {
	length := pickOne(g, 64, 1<<16, g.sized(1<<18, 3<<20), g.sized(1<<20, 5<<20))/entries + 1
	number := pickOne[int64](g, -1, 1, 10_001, math.MaxInt32, math.MinInt64, math.MaxInt64)
	if strings.Contains(string(field.Name()), "port") { // A valid port could be another program's.
		number = math.MaxUint16 + 1
	}
	switch field.Kind() {
	case protoreflect.BoolKind:
		return protoreflect.ValueOf(true)
	case protoreflect.Int32Kind:
		return protoreflect.ValueOf(int32(min(max(number, math.MinInt32), math.MaxInt32)))
	case protoreflect.Int64Kind:
		return protoreflect.ValueOf(number)
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOf(uint32(number))
	case protoreflect.Uint64Kind:
		return protoreflect.ValueOf(uint64(number))
	case protoreflect.BytesKind:
		return protoreflect.ValueOf(make([]byte, length))
	case protoreflect.StringKind:
		return protoreflect.ValueOf(pickOne(g, strings.Repeat("x", length), strings.Repeat("1,", length/2), strings.Repeat("day,", length/4),
			"", "blue", "tenant=blue", g.neighbour, g.target()+"_[0-2147483647]", "0001-01-01", "9999-12-31", "hour", "\x1b[2J"))
	case protoreflect.MessageKind:
		m := g.usualRequest(field.Message())
		if fields := field.Message().Fields(); fields.Len() > 0 && entries == 1 {
			g.setExtreme(m, fields.Get(g.rand.IntN(fields.Len())))
		}
		return protoreflect.ValueOfMessage(m)
	}
	panic(fmt.Sprintf("the campaign has no extreme for %s, of kind %s", field.FullName(), field.Kind()))
}

// keyMoves has a move for each key of a Job and of a Service.
func (g *greedyTenant) keyMoves() (moves []move) {
	for _, kind := range []config.Kind{config.KindJob, config.KindService} {
		for _, key := range config.Fields(kind) {
			if key.Keys {
				continue
			}
			moves = append(moves, func() {
				defer g.logCost(fmt.Sprintf("a %s with an extreme in %s", kind, key.Path))()
				document := documentWith(kind, key.Path, g.extremeOfKey(key))
				if grpcstatus.Code(g.apply(kind, document)) == codes.ResourceExhausted {
					g.cancelAll()
					g.apply(kind, document)
				}
			})
		}
	}
	return moves
}

func (g *greedyTenant) apply(kind config.Kind, document string) error {
	if kind == config.KindJob {
		_, err := g.submit(document)
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), greedyCall)
	defer cancel()
	_, err := g.ApplyService(ctx, &sluicev1.ApplyServiceRequest{Document: document}, anyAnswer)
	return g.note("apply "+document, err)
}

var leadingNumber = regexp.MustCompile(`^[0-9.]+`)

// extremeOfKey draws a value in the key's own form, at or beyond some limit.
func (g *greedyTenant) extremeOfKey(key config.Field) any {
	entries := 1
	if key.List || key.Named {
		entries = pickOne(g, 1, 16, g.sized(1000, 9000))
	}
	var value any
	switch {
	case len(key.Words) > 0:
		value = unquoted(pickOne(g, key.Words...))
	case key.Form.Unit == "instant":
		value = pickOne(g, "1970-01-01T00:00:01Z", "2100-01-01T00:00:00Z", "9999-12-31T23:59:59Z")
	case leadingNumber.MatchString(key.Form.Example):
		number := pickOne(g, "0", "0.000001", "1", "10", "1000", "1001", "65536", "65537", "2147483647", "9223372036854775807")
		value = unquoted(leadingNumber.ReplaceAllString(key.Form.Example, number))
	default:
		longest := min(63_000, g.sized(200_000, 1_000_000)/entries)
		value = pickOne(g, strings.Repeat("x", longest), strings.Repeat("<", longest), strings.Repeat("x", 64_001/entries), "blue", g.neighbour, g.target(), "0-9999", "0-10000")
	}
	switch {
	case key.Named:
		named := map[string]any{}
		for i := range entries {
			named[fmt.Sprint("K", i)] = value
		}
		return named
	case key.List:
		return slices.Repeat([]any{value}, entries)
	}
	return value
}

// documentWith returns an ordinary document in which one key has another value.
func documentWith(kind config.Kind, path string, value any) string {
	type keys = map[string]any
	doc := keys{"gang": keys{"gpus": 1}, "run": keys{"command": []any{"sleep", "600"}}}
	if kind == config.KindService {
		doc = keys{"job": doc, "serve": keys{"load": []any{"running"}}}
	}
	doc["kind"], doc["name"], doc["tenant"] = kind, "greedy", "red"
	// These blocks have required keys.
	blocks := keys{"elastic": keys{"min": 1, "max": 2}, "array": keys{"indices": "0-1"}, "replicas": keys{"max": 1000, "each": 1}, "after[]": keys{"job": "greedy"}}
	steps, in := strings.Split(path, "."), doc
	for _, step := range steps[:len(steps)-1] {
		next, found := in[step].(keys)
		if !found {
			next = keys{}
			required, _ := blocks[step].(keys)
			maps.Copy(next, required)
		}
		if list, isList := strings.CutSuffix(step, "[]"); isList {
			doc["name"], in[list] = "greedier", []any{next}
		} else {
			in[step] = next
		}
		in = next
	}
	in[steps[len(steps)-1]] = value
	return flowYAML(doc) + "\n"
}

// unquoted is a number, a word or an amount.
type unquoted string

// flowYAML writes a value on one line.
func flowYAML(value any) string {
	var parts []string
	switch v := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, key+": "+flowYAML(v[key]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case []any:
		for _, item := range v {
			parts = append(parts, flowYAML(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case string:
		return fmt.Sprintf("%q", v)
	}
	return fmt.Sprintf("%v", value)
}
