package slurmtools

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload/slurm"
)

// fleet is a cluster that only lists its nodes and GPUs.
type fleet struct {
	sluicev1.OperatorClient
	nodes    []*sluicev1.Node
	reserves bool
}

func (f fleet) ListNodes(context.Context, *sluicev1.ListNodesRequest, ...grpc.CallOption) (*sluicev1.ListNodesResponse, error) {
	return &sluicev1.ListNodesResponse{Nodes: f.nodes, ReservesRequests: f.reserves}, nil
}

func (f fleet) ListGpus(context.Context, *sluicev1.ListGpusRequest, ...grpc.CallOption) (*sluicev1.ListGpusResponse, error) {
	list := new(sluicev1.ListGpusResponse)
	for i, n := range f.nodes {
		for range n.GetDevices().GetTotal() {
			list.Gpus = append(list.Gpus, &sluicev1.Gpu{Kind: "gpu", Model: n.GetGpus()[0].GetModel(), Node: strconv.Itoa(i)})
		}
	}
	return list, nil
}

func (f fleet) GetCaller(context.Context, *sluicev1.GetCallerRequest, ...grpc.CallOption) (*sluicev1.Caller, error) {
	return new(sluicev1.Caller), nil
}

func (f fleet) ListPolicies(context.Context, *sluicev1.ListPoliciesRequest, ...grpc.CallOption) (*sluicev1.ListPoliciesResponse, error) {
	return new(sluicev1.ListPoliciesResponse), nil
}

func machine(gpus int64, model string, cpus, mib int64) *sluicev1.Node {
	return &sluicev1.Node{Processors: cpus, Memory: mib << 20, Devices: &sluicev1.DeviceCounts{Total: gpus},
		Gpus: []*sluicev1.NodeGpus{{Model: model, Total: gpus}}}
}

// fit returns a submission as it is on this fleet, and the fleet's warnings.
func (f fleet) fit(t *testing.T, options string) (j slurm.Job, warnings string) {
	t.Helper()
	j, err := slurm.Compile(slurm.Input{File: "job.sh", Script: []byte("#!/bin/sh\n"), Options: strings.Fields(options), Dir: "/", User: "ann"})
	expect.NoError(t, err)
	expect.NoError(t, newApp(World{Env: func(string) string { return "" }}).fitSlurm(t.Context(), &client.Client{OperatorClient: f}, &j))
	for _, w := range j.Warnings {
		if w.At == "fleet" {
			warnings += w.Option + " " + w.Text
		}
	}
	return j, warnings
}

func TestAllMemoryIsThatOfTheSmallestSuitableNode(t *testing.T) {
	type nodes = []*sluicev1.Node
	usual := machine(2, "A10", 8, 1000)
	const smaller = "--mem=0 is taken as 1000M, all that the smallest suitable node has; name an amount to get a larger node"
	for name, c := range map[string]struct {
		fleet    fleet
		options  string
		mib      int64
		warnings string
	}{
		"nodes of one nominal size": {fleet{nodes: nodes{usual, machine(2, "A10", 8, 1010)}, reserves: true}, "--mem=0", 1000, ""},
		"a larger node":             {fleet{nodes: nodes{machine(2, "A10", 8, 1011), usual}, reserves: true}, "--mem=0", 1000, smaller},
		"unsuitable smaller nodes": {fleet{nodes: nodes{usual, machine(1, "A10", 8, 500), machine(2, "T4", 8, 500), machine(2, "A10", 7, 500),
			machine(2, "A10", 8, 0)}, reserves: true}, "--mem=0 --gres=gpu:A10:2 -c 8", 1000, ""},
		"no suitable node":             {fleet{nodes: nodes{machine(2, "A10", 8, 0)}, reserves: true}, "--mem=0", 0, ""},
		"a cluster that reserves none": {fleet{nodes: nodes{usual}}, "--mem=0", 0, ""},
		"no such option":               {fleet{nodes: nodes{usual}, reserves: true}, "", 0, ""},
	} {
		j, warnings := c.fleet.fit(t, c.options)
		told, _ := strconv.ParseInt(j.Spec.Run.Env["SLURM_MEM_PER_NODE"], 10, 64)
		expect.Equal(t, name+": the request and the variable", []int64{j.Spec.Run.Memory.Amount >> 20, told}, []int64{c.mib, c.mib})
		expect.Equal(t, name, warnings, c.warnings)
	}
}

func TestAJobWithoutNodesGetsAsManyAsItsRequestsNeed(t *testing.T) {
	const noSingle = "--nodes is taken as 2: no single node has the GPUs, memory and processors that the job asks for"
	const shared = "--nodes is not given, and the fleet is too small for 20 processors: the tasks share those of one node, which has up to 8"
	for _, c := range []struct {
		options  string
		reserves bool
		nodes    int
		warnings string
	}{
		{"-n 8", false, 1, ""},
		{"-n 16", false, 2, "--nodes is taken as 2: the tasks need 16 processors, and a node has 8"},
		{"-n 8 --mem-per-cpu=200M", false, 2, noSingle},
		{"-n 8 --gpus=8", false, 2, noSingle},
		{"-n 20", false, 1, shared},
		{"-n 20", true, 1, shared},
		{"-n 10 -c 2", true, 1, ""},
		{"-n 8 --mem-per-cpu=1000M", true, 1, ""},
		{"--gpus=4 --mem-per-gpu=500M", true, 2, noSingle},
		{"--gpus=4 --mem-per-gpu=500M", false, 1, ""},
		{"-n 2 --gpus=4 --cpus-per-gpu=4", true, 2, noSingle},
		{"--gpus=4 --mem=2000M", true, 1, ""},
	} {
		j, warnings := fleet{nodes: []*sluicev1.Node{machine(4, "A10", 8, 1000), machine(4, "A10", 8, 1000)}, reserves: c.reserves}.fit(t, c.options)
		what := fmt.Sprintf("%s, reserving: %t", c.options, c.reserves)
		expect.Equal(t, what, []any{j.Spec.Gang.GPUs / j.Spec.Gang.PerNode, warnings}, []any{c.nodes, c.warnings})
	}
}

func TestPartsShareANodeOnlyIfItHasTheirMemory(t *testing.T) {
	for _, c := range []struct {
		memory   string
		reserves bool
		nodes    int
	}{{"", true, 1}, {"--mem=500M", true, 1}, {"--mem=501M", true, 2}, {"--mem=501M", false, 1}} {
		parts := fmt.Sprintf("-N 1 --gres=gpu:2 %s : -N 1 --gres=gpu:1 %[1]s", c.memory)
		j, _ := fleet{nodes: []*sluicev1.Node{machine(4, "A10", 8, 1000), machine(4, "A10", 8, 1000)}, reserves: c.reserves}.fit(t, parts)
		expect.Equal(t, fmt.Sprintf("the nodes of %+v", c), j.Spec.Gang.GPUs/j.Spec.Gang.PerNode, c.nodes)
	}
}
