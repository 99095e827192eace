package agent

import "github.com/sluice-project/sluice/workload/serverlist"

// learnServers keeps the addresses from a leader, so that the node outlives the servers that it joined.
func (a *Agent) learnServers(addresses []string) {
	if len(addresses) == 0 {
		return
	}
	a.servers.Store(new(serverlist.Merge(a.config.Servers, addresses)))
	if err := serverlist.OfAgent(a.config.DataDir).Save(addresses); err != nil {
		a.config.Log.Warn("cannot save the servers' addresses for the next restart", "error", err)
	}
}
