package control

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"github.com/sluice-project/sluice/agent/device/netminer/lenient"
	"github.com/sluice-project/sluice/workload"
)

// braiinsGraphQL controls Braiins OS before its REST API of 25.07. It pauses and resumes through the cgminer API,
// and changes all else through GraphQL.
type braiinsGraphQL struct{ m *Miner }

// These are the mutations of Braiins OS 21.09 to 25.05.
const (
	loginMutation   = `mutation ($username: String!, $password: String!) { auth { login(username: $username, password: $password) { ... on VoidResult { void } } } }`
	poolsMutation   = `mutation ($groups: [Group!]!) { bosminer { config { updateGroups(groups: $groups) { ... on GroupListError { message } } } } }`
	restartMutation = `mutation { bosminer { restart { ... on BosminerError { message } } } }`
	powerMutation   = `mutation ($limit: Int!) { bosminer { config { updateAutotuning(input: {powerTarget: $limit}, apply: true) { ... on AutotuningOut { autotuning { powerTarget } } } } } }`
	rebootMutation  = `mutation { bos { reboot { ... on VoidResult { void } } } }`
	lightMutation   = `mutation ($enable: Boolean!) { bos { setFaultLight(enable: $enable) { enabled } } }`
)

const graphQLPath = "/graphql"

// post sends one mutation. It returns NotFound if the release has no GraphQL.
func (b braiinsGraphQL) post(ctx context.Context, mutation string, variables map[string]any) (httpReply, error) {
	body, err := json.Marshal(map[string]any{"query": mutation, "variables": variables})
	if err != nil {
		return httpReply{}, workload.Errorf(workload.Internal, "GraphQL: %w", err)
	}
	reply, err := b.m.web.do(ctx, http.MethodPost, graphQLPath, body)
	if err == nil {
		err = b.m.web.statusError(http.MethodPost, graphQLPath, reply)
	}
	if workload.KindOf(err) == workload.NotFound || (err == nil && isPage(reply.body)) {
		return reply, workload.Errorf(workload.NotFound, "%s can only sleep and wake: it offers neither REST (Braiins OS 25.07 and later) nor GraphQL (21.09 to 25.05)", b.m.Host).Hint("update its firmware")
	}
	return reply, err
}

// login gets the cookie of a new session.
func (b braiinsGraphQL) login(ctx context.Context) error {
	reply, err := b.post(ctx, loginMutation, map[string]any{"username": b.m.Login.User, "password": b.m.Login.Password})
	if err != nil {
		return err
	}
	for _, cookie := range (&http.Response{Header: reply.header}).Cookies() {
		if cookie.Name == "session_id" && cookie.Value != "" {
			b.m.web.cookies = []*http.Cookie{cookie}
			return nil
		}
	}
	return workload.Errorf(workload.Denied, "%s refuses the login: %s", b.m.Host, b.m.Login.quote(graphQLError(reply.body)))
}

// mutate sends a mutation in the current session. It returns Denied if the miner refuses.
func (b braiinsGraphQL) mutate(ctx context.Context, what, mutation string, variables map[string]any) error {
	reply, err := b.post(ctx, mutation, variables)
	if err != nil {
		return err
	}
	if message := graphQLError(reply.body); message != "" {
		return refusef("%s refuses %s: %s", b.m.Host, what, b.m.Login.quote(message))
	}
	return nil
}

// graphQLError returns the message of a refusal, which stands among the errors or in place of the result.
func graphQLError(body []byte) string {
	r, err := lenient.Parse(body)
	if err != nil {
		return ""
	}
	result := r.Value.Get("data")
	for len(result.Members) == 1 && !result.Has("message") {
		result = result.Members[0].Value
	}
	return cmp.Or(r.Value.Path("errors", "message").Str(), result.Get("message").Str())
}

func (b braiinsGraphQL) check(ctx context.Context) (Access, error) {
	err := b.login(ctx)
	if workload.KindOf(err) == workload.NotFound {
		return Access{Status: SleepOnly, Note: "pools and power need Braiins OS 25.07 or later, or the GraphQL of 21.09 to 25.05"}, nil
	}
	return Access{Status: Confirmed}, err
}

func (b braiinsGraphQL) write(ctx context.Context, from, to Settings) error {
	newPools, newPower := !samePools(from.Pools, to.Pools), needsChange(from.Power, to.Power)
	if newPools || newPower {
		if err := b.login(ctx); err != nil {
			return err
		}
		from.Asleep = nil // Both changes restart the mining program, which may end a pause.
	}
	if newPools {
		if err := b.setPools(ctx, to.Pools); err != nil {
			return err
		}
	}
	if newPower {
		if err := b.mutate(ctx, "the power target", powerMutation, map[string]any{"limit": *to.Power}); err != nil {
			return err
		}
	}
	if !needsChange(from.Asleep, to.Asleep) {
		return nil
	}
	_, err := b.m.sendCGMinerCommand(ctx, map[bool]string{true: "pause", false: "resume"}[*to.Asleep], "")
	return err
}

func (b braiinsGraphQL) setPools(ctx context.Context, pools []PoolSetting) error {
	var list []map[string]string
	for _, p := range pools {
		list = append(list, map[string]string{"url": p.URL, "user": p.User, "password": passwordOrDefault(p)})
	}
	groups := []map[string]any{{"name": "sluice", "quota": 1, "pools": list}}
	if err := b.mutate(ctx, "the pools", poolsMutation, map[string]any{"groups": groups}); err != nil {
		return err
	}
	return b.mutate(ctx, "to restart", restartMutation, nil)
}

func (b braiinsGraphQL) reboot(ctx context.Context) error {
	if err := b.login(ctx); err != nil {
		return err
	}
	return ignoreNoAnswer(b.mutate(ctx, "to reboot", rebootMutation, nil))
}

func (b braiinsGraphQL) locate(ctx context.Context, on bool) error {
	if err := b.login(ctx); err != nil {
		return err
	}
	return b.mutate(ctx, "to switch its light", lightMutation, map[string]any{"enable": on})
}
