package incident

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAnOutageSaysHowLongItLastedAndWhy(t *testing.T) {
	for orderly, cause := range map[bool]string{
		true:  "Its servers were shut down",
		false: "Its server, or a majority of its servers, lost power, failed or was cut off",
	} {
		want := Incident{Key: "outage/3600000", Kind: Outage, What: "cluster", Since: hour, Cost: Unpriced, Summary: "back after an outage of 1m30s",
			Text: "The cluster was down for 1m30s, from 1970-01-01 01:00:00 UTC. " + cause}
		expect.Equal(t, "the incident", OfOutage(state.ClusterOutage{From: hour, Until: hour + 90_400, Orderly: orderly}), want)
	}
}
