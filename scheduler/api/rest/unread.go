package rest

import (
	"strings"

	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

var unreadField = pattern.New(`^parsing field "(\w+)": strconv\.Parse(\w+): parsing (".*"): (.*)$`)

// plainer puts into words what the gateway says of a request that it cannot read; other
// errors are as they were.
func plainer(err error) error {
	text := status.Convert(err).Message()
	if m := unreadField.FindStringSubmatch(text); m != nil {
		want := "a whole number"
		switch {
		case m[2] == "Bool":
			want = "true or false"
		case m[4] != "invalid syntax":
			want = "in the range of its field"
		}
		return workload.Errorf(workload.Invalid, "%s: %s is not %s", m[1], m[3], want).Hint("GET /api/openapi.json lists every field")
	}
	if strings.Contains(text, "http: request body too large") {
		return workload.Errorf(workload.Invalid, "the request is larger than %d MiB", gateway.MaxBody>>20)
	}
	return err
}
