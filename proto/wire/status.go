package wire

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/workload"
)

// ErrorDomain marks the error details that a Sluice server attached, so that
// an answer of ours is told from one that gRPC made up on the way.
const ErrorDomain = "sluice"

// kinds is the one table between our kinds and gRPC.
var kinds = [...]struct {
	reason string
	code   codes.Code
}{
	workload.Internal:    {"INTERNAL", codes.Internal},
	workload.Invalid:     {"INVALID", codes.InvalidArgument},
	workload.NotFound:    {"NOT_FOUND", codes.NotFound},
	workload.Conflict:    {"CONFLICT", codes.Aborted},
	workload.Unavailable: {"UNAVAILABLE", codes.Unavailable},
	workload.NotLeader:   {"NOT_LEADER", codes.Unavailable},
	workload.Denied:      {"DENIED", codes.PermissionDenied},
	workload.Exhausted:   {"EXHAUSTED", codes.ResourceExhausted},
}

// ToStatus turns an error into the gRPC error that carries its kind, text and
// next step. nil stays nil; an error that already is a gRPC status is passed
// on, so that a forwarded answer is not wrapped twice.
func ToStatus(err error) error {
	if err == nil {
		return nil
	}
	if _, ours := errors.AsType[*workload.Error](err); !ours {
		if _, ok := statusIn(err); ok {
			return err
		}
		if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
			return status.FromContextError(err).Err()
		}
	}
	k := kinds[knownKind(workload.KindOf(err))]
	metadata := map[string]string{}
	if next := workload.NextOf(err); next != "" {
		metadata["next"] = next
	}
	if wait := workload.WaitOf(err); wait > 0 {
		metadata["next"], metadata["wait"] = workload.NextOf(err), wait.String()
	} else if workload.IsKept(err) {
		metadata["next"], metadata["kept"] = workload.NextOf(err), "true"
	}
	if field, detail := workload.FieldOf(err); field != "" {
		metadata["field"] = strings.ToValidUTF8(field, "\uFFFD")
		metadata["detail"] = strings.ToValidUTF8(detail, "\uFFFD")
	}
	if faults := workload.FaultsOf(err); faults != nil {
		data, _ := json.Marshal(faults) // Strings and numbers always have an encoding.
		metadata["faults"] = string(data)
	}
	info := &errdetails.ErrorInfo{Reason: k.reason, Domain: ErrorDomain, Metadata: metadata}
	st := status.New(k.code, strings.ToValidUTF8(err.Error(), "\uFFFD"))
	if detailed, derr := st.WithDetails(info); derr == nil {
		st = detailed
	}
	return st.Err()
}

// FromStatus turns a gRPC error back. The kind is the one the server named or,
// where gRPC itself failed, the nearest to its code. nil stays nil. Errors that
// never were a status keep their kind.
func FromStatus(err error) error {
	if err == nil {
		return nil
	}
	if _, ours := errors.AsType[*workload.Error](err); ours {
		return err
	}
	st, ok := statusIn(err)
	if !ok {
		st = status.FromContextError(err)
	}
	e := &workload.Error{Kind: kindOfCode(st.Code()), Text: st.Message(), Err: err}
	if st.Code() == codes.Unimplemented && (strings.HasPrefix(e.Text, "unknown method ") || strings.HasPrefix(e.Text, "unknown service ")) {
		e.Text, e.Next = "the server that was asked is older than this program and does not know this", "see the versions: sluice cluster status; then upgrade that server"
	}
	for _, d := range st.Details() {
		info, ok := d.(*errdetails.ErrorInfo)
		if !ok || info.GetDomain() != ErrorDomain {
			continue
		}
		for kind, k := range kinds {
			if k.reason == info.GetReason() {
				e.Kind = workload.Kind(kind)
			}
		}
		e.Next, e.Kept = info.GetMetadata()["next"], info.GetMetadata()["kept"] == "true"
		e.Wait, _ = time.ParseDuration(info.GetMetadata()["wait"]) // 0 where there is none
		e.Field, e.Detail = info.GetMetadata()["field"], info.GetMetadata()["detail"]
		if json.Unmarshal([]byte(info.GetMetadata()["faults"]), &e.Faults) != nil {
			e.Faults = nil
		}
	}
	return e
}

// RemoteFieldOf is workload.FieldOf for an error that a server of any version has sent.
func RemoteFieldOf(err error) (field, detail string) {
	if field, detail = workload.FieldOf(err); field != "" {
		return field, detail
	}
	return releasedField(err.Error())
}

// RemoteFaultsOf is workload.FaultsOf for an error that a server of any version has sent about
// a file. It returns nil if the error names no position.
func RemoteFaultsOf(err error, file string) []workload.Fault {
	if faults := workload.FaultsOf(err); faults != nil {
		return faults
	}
	return releasedFaults(err.Error(), file)
}

// statusIn finds the status in a chain. status.FromError would put the words of
// the wrapping, "rpc error: code = ..." among them, into the message.
func statusIn(err error) (*status.Status, bool) {
	s, ok := errors.AsType[interface {
		error
		GRPCStatus() *status.Status
	}](err)
	if !ok {
		return nil, false
	}
	return s.GRPCStatus(), true
}

// Answered reports whether a Sluice server gave this gRPC error, as opposed to
// a connection that failed.
func Answered(err error) bool {
	st, ok := statusIn(err)
	if !ok {
		return false
	}
	for _, d := range st.Details() {
		if info, ok := d.(*errdetails.ErrorInfo); ok && info.GetDomain() == ErrorDomain {
			return true
		}
	}
	return false
}

func kindOfCode(c codes.Code) workload.Kind {
	switch c {
	case codes.InvalidArgument, codes.OutOfRange:
		return workload.Invalid
	case codes.NotFound:
		return workload.NotFound
	case codes.Aborted, codes.AlreadyExists, codes.FailedPrecondition:
		return workload.Conflict
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled:
		return workload.Unavailable
	case codes.PermissionDenied, codes.Unauthenticated:
		return workload.Denied
	case codes.ResourceExhausted:
		return workload.Exhausted
	default:
		return workload.Internal
	}
}

func knownKind(k workload.Kind) workload.Kind {
	if int(k) < len(kinds) {
		return k
	}
	return workload.Internal
}

// ErrorKinds are the words that ErrorJSON has for kinds.
func ErrorKinds() []string {
	out := make([]string, len(kinds))
	for i, k := range kinds {
		out[i] = strings.ToLower(k.reason)
	}
	return out
}

// ErrorJSON is the body of a REST answer that failed:
// {"error":{"kind":"not_found","text":"...","next":"..."}}.
func ErrorJSON(err error) []byte {
	err = FromStatus(err)
	b := append([]byte(nil), `{"error":{"kind":`...)
	b = AppendString(b, strings.ToLower(kinds[knownKind(workload.KindOf(err))].reason))
	b = append(b, `,"text":`...)
	b = AppendString(b, err.Error())
	b = append(b, `,"next":`...)
	b = AppendString(b, workload.NextOf(err))
	return append(b, "}}"...)
}
