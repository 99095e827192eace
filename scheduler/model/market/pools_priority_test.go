package market

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestPriorityOrdersThePoolsOfAScope(t *testing.T) {
	for priorities, want := range map[[3]int]string{{0, 0, 0}: "cba", {1, 0, 0}: "acb", {0, 0, 2}: "bac", {2, 3, 3}: "acb", {1, 2, 0}: "acb"} {
		for _, scope := range []*config.Scope{nil, {Site: "north"}} {
			var docs []config.Document
			for i, name := range []string{"a", "b", "c"} {
				pool := &config.Pool{Coin: "BTC", Fee: workload.PPM(3 - i), Priority: priorities[i], Scope: scope}
				docs = append(docs, config.Document{Kind: config.KindPool, Name: name, Pool: pool})
			}
			set := config.NewSet(docs...)
			var listed, tried string
			var failed []Avoid
			for _, d := range RankedPools(set, docs[0].Pool) {
				next, _ := PoolOf(set, PoolsOf(set, "", workload.Device{ID: "n/0"}, "north", workload.Seat{}, failed...), "BTC")
				failed = append(failed, Avoid{Pool: next})
				listed += d.Name
				tried += string(next)
			}
			expect.Equal(t, fmt.Sprint("listed and tried, for ", priorities, scope), listed+" "+tried, want+" "+want)
		}
	}
}

func TestALastResortComesLastUnlessItLedBeforeTheUpgrade(t *testing.T) {
	pool := func(name string, fee workload.PPM, lastResort bool) config.Document {
		return config.Document{Kind: config.KindPool, Name: name, Pool: &config.Pool{Coin: "BTC", Fee: fee, LastResort: lastResort}}
	}
	for mayLead, want := range map[bool]string{false: "cab", true: "acb"} {
		set := config.NewSet(pool("a", 1, true), pool("b", 2, true), pool("c", 3, false)).WithLeadingLastResort(mayLead)
		var listed, tried string
		var failed []Avoid
		for _, d := range RankedPools(set, set.Pool("a")) {
			next, _ := PoolOf(set, PoolsOf(set, "", workload.Device{ID: "n/0"}, "north", workload.Seat{}, failed...), "BTC")
			failed = append(failed, Avoid{Pool: next})
			listed += d.Name
			tried += string(next)
		}
		expect.Equal(t, fmt.Sprint("listed and tried, if it may lead: ", mayLead), []string{listed, tried}, []string{want, want})
	}
}
