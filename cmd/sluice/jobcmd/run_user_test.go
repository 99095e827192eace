package jobcmd

import (
	"context"
	"fmt"
	"os/user"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAsMeTakesTheLoginAndThenTheLinuxUser(t *testing.T) {
	for listed, want := range map[string]string{
		"login": "login <nil>",
		"local": "local <nil>",
		"other": ` --as-me: tenant default has no user "login"`,
	} {
		name, err := firstAcceptedUser([]string{"login", "local"}, func(name string) error {
			if name == listed {
				return nil
			}
			return workload.Errorf(workload.Denied, "%s:5:9: run.user: tenant default has no user %q", runDocumentName, name)
		})
		if got := fmt.Sprint(name, " ", err); got != want {
			t.Errorf("the tenant lists %s: got %q, want %q", listed, got, want)
		}
	}
}

// linuxUsersOnly is a cluster whose tenant lists no login.
type linuxUsersOnly struct{ sluicev1.OperatorClient }

func (linuxUsersOnly) GetCaller(context.Context, *sluicev1.GetCallerRequest, ...grpc.CallOption) (*sluicev1.Caller, error) {
	return &sluicev1.Caller{Name: "the-login"}, nil
}

func (linuxUsersOnly) SubmitJob(_ context.Context, req *sluicev1.SubmitJobRequest, _ ...grpc.CallOption) (*sluicev1.SubmitJobResponse, error) {
	if strings.Contains(req.GetDocument(), "the-login") || !req.GetDryRun() {
		return nil, workload.Errorf(workload.Denied, "%s:5:9: run.user: tenant default has no such user", runDocumentName)
	}
	return new(sluicev1.SubmitJobResponse), nil
}

func TestAsMeAsksTheServersAboutEachNameInADryRun(t *testing.T) {
	local, err := user.Current()
	expect.NoError(t, err)
	name, err := chooseRunUser(t.Context(), &client.Client{OperatorClient: linuxUsersOnly{}}, workload.Spec{})
	expect.NoError(t, err)
	expect.Equal(t, "the user", name, local.Username)
	expect.Equal(t, "a refusal of another key refuses the user", refusesUser(workload.Errorf(workload.Denied, "%s:2:7: gang.gpus: no", runDocumentName)), false)
}
