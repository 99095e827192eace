package slurmtools

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

var sacctmgrOptions = []slurmOption{
	{names: "associations", short: 's'},
	{names: "help", short: 'h'},
	{names: "immediate", short: 'i'},
	{names: "json", takes: mayHaveValue, refusal: "is not supported; sluice policy get has the documents"},
	{names: "noheader", short: 'n'},
	{names: "oneliner", short: 'o'},
	{names: "parsable", short: 'p'},
	{names: "parsable2", short: 'P'},
	{names: "quiet", short: 'Q'},
	{names: "readonly", short: 'r'},
	{names: "verbose", short: 'v'},
	{names: "yaml", takes: mayHaveValue, refusal: "is not supported; sluice policy get has the documents"},
}

// sacctmgrFormats holds the default fields of each entity.
var sacctmgrFormats = map[string]string{
	"account": "account,descr,org", "association": "cluster,account,user,qos", "cluster": "cluster", "qos": "name", "user": "user,defaultaccount,admin",
}

// sacctmgrFields lists the fields and their widths, in the order in which a prefix is matched.
var sacctmgrFields = []wideColumn{
	{"Account", 10}, {"Admin", 9}, {"Cluster", 10}, {"DefaultAccount", 10}, {"DefaultQOS", 9}, {"Descr", 20}, {"Name", 10}, {"Org", 20}, {"Partition", 10}, {"QOS", 20}, {"User", 10},
}

// sacctmgrLimits are the other fields that Slurm's tool takes, by their new and old names. Nothing
// here has a value for them.
const sacctmgrLimits = "ControlHost ControlPort Coordinators DefaultWCKey Fairshare Flags GraceTime GrpJobs GrpJobsAccrue GrpSubmit GrpTRES GrpTRESMins GrpTRESRunMins GrpWall ID LFT MaxJobs MaxJobsAccrue MaxSubmit MaxTRES " +
	"MaxTRESMins MaxTRESPerNode MaxTRESPU MaxWall MinPrioThreshold MinTRES ParentID ParentName Preempt PreemptMode Priority RGT RPC Share UsageFactor WCKeys " +
	"GrpCPUs GrpCPUMins GrpCPURunMins GrpMem GrpNodes MaxCPUs MaxCPUsPU MaxCPUMins MaxCPURunMinsPU MaxCPURunMinsPerUser MaxNodes MaxNodesPU MinCPUs " +
	"MaxJobsPA MaxJobsPU MaxSubmitPA MaxSubmitPU MaxTRESPA PreemptExemptTime UsageThres LimitFactor UnusedWall " +
	"Action Actor Allocated Allowed Associations Classification Comment Count CPUCount Duration Eligible End Event Extra Features Federation FedState Info InstanceId InstanceType " +
	"LastConsumed Lineage NodeCount NodeInx NodeNames Problem Reason Server Start State Submit TimeEligible TimeEnd TimeStamp TimeStart TimeSubmit TRES Type Where"

// sacctmgrField finds a field by its whole name, else by a prefix, else by a longer form of its name.
func sacctmgrField(fields []wideColumn, typed string) int {
	typed = strings.ToLower(typed)
	if typed == "acct" {
		typed = "account"
	}
	for _, fits := range []func(name string) bool{
		func(name string) bool { return name == typed },
		func(name string) bool { return strings.HasPrefix(name, typed) },
		func(name string) bool { return strings.HasPrefix(typed, name) },
	} {
		if at := slices.IndexFunc(fields, func(c wideColumn) bool { return typed != "" && fits(strings.ToLower(c.name)) }); at >= 0 {
			return at
		}
	}
	return -1
}

// sacctmgr lists accounts, which are tenants. It shows every account as open to everybody. Clients use
// it to check that an account exists.
func (a *app) sacctmgr(ctx context.Context, args []string) error {
	given, words, err := a.parseArgs("sacctmgr", args, sacctmgrOptions)
	if err != nil {
		return err
	}
	if given.has("help") || len(words) == 0 {
		a.printHelp("sacctmgr", sacctmgrOptions)
		return nil
	}
	if verb := strings.ToLower(words[0]); verb != "show" && verb != "list" {
		return workload.Errorf(workload.Invalid, "sacctmgr %s is not supported: accounts are managed as Tenant policy documents", words[0]).Hint("sluice policy apply -f tenant.yaml")
	}
	thing := ""
	if len(words) > 1 {
		if thing = strings.ToLower(words[1]); thing != "qos" {
			thing = strings.TrimSuffix(thing, "s")
		}
	}
	switch thing {
	case "assoc":
		thing = "association"
	case "tre":
		a.printWide(given, []wideColumn{{"Type", 8}, {"Name", 15}, {"ID", 6}}, [][]string{{"cpu", "", "1"}, {"mem", "", "2"}, {"energy", "", "3"}, {"node", "", "4"}, {"billing", "", "5"}, {"gres", "gpu", "1001"}})
		return nil
	}
	format, known := sacctmgrFormats[thing]
	if !known {
		return workload.Errorf(workload.Invalid, "sacctmgr %s is not supported", strings.Join(words, " ")).Hint("sacctmgr show account, association, cluster, qos or user")
	}
	if thing == "user" && given.has("associations") {
		format += ",cluster,account,qos"
	}
	user, wanted := callerName(), []string{}
	for _, word := range words[2:] {
		key, value, assigned := strings.Cut(word, "=")
		switch key = strings.TrimSuffix(strings.ToLower(key), "s"); {
		case key == "where", key == "tree", strings.HasPrefix(key, "with"), strings.HasPrefix(key, "wop"), key == "cluster", thing == "cluster" && word == slurmPartition:
		case !assigned && thing == "user", key == "user", key == "name" && thing == "user":
			user = cmp.Or(value, word)
		case !assigned && (thing == "account" || thing == "qos"), key == "account" && thing != "qos", key == "name" && (thing == "account" || thing == "qos"):
			wanted = append(wanted, splitCommas(cmp.Or(value, word))...)
		case key == "format":
			format = value
		default:
			return workload.Errorf(workload.Invalid, "sacctmgr: %s: unsupported condition", word).Hint("use user=, account= or format=")
		}
	}
	fields, empty := slices.Clone(sacctmgrFields), []string{}
	for limit := range strings.FieldsSeq(sacctmgrLimits) {
		fields = append(fields, wideColumn{limit, 10})
	}
	var columns []wideColumn
	for _, item := range splitCommas(format) {
		name, size, sized := strings.Cut(item, "%")
		at := sacctmgrField(fields, name)
		if at < 0 {
			return workload.Errorf(workload.Invalid, "sacctmgr: Unknown field %q", name).Hint("account, user, cluster, qos, name or defaultaccount")
		}
		c := fields[at]
		if at >= len(sacctmgrFields) {
			empty = append(empty, c.name)
		}
		if sized {
			if c.width, err = strconv.Atoi(size); err != nil || c.width == 0 || max(c.width, -c.width) > 4096 {
				return workload.Errorf(workload.Invalid, "sacctmgr: %s: width %q is not a number", name, size)
			}
		}
		columns = append(columns, c)
	}
	if len(empty) > 0 {
		fmt.Fprintf(a.err, "sacctmgr: warning: not kept here, and left empty: %s\n", strings.Join(empty, ", "))
	}
	tenants, err := a.tenants(ctx)
	if err != nil {
		return err
	}
	// The servers report which accounts belong to the caller.
	usual := "default"
	if c, err := a.connect(); err == nil && (thing == "user" || thing == "association") {
		if me := callerOf(ctx, c); len(me.GetTenants()) > 0 && (user == me.GetName() || user == callerName()) {
			tenants, usual = me.GetTenants(), defaultAccount(me)
		}
	}
	entries := tenants
	switch {
	case thing == "qos":
		entries = []string{"normal", "low", "high"}
	case thing == "cluster", thing == "user" && !slices.ContainsFunc(columns, func(c wideColumn) bool { return c.name == "Account" }):
		entries = []string{""}
	}
	var rows [][]string
	for _, e := range entries {
		if len(wanted) > 0 && !slices.Contains(wanted, e) {
			continue
		}
		cell := map[string]string{"Account": e, "Admin": "None", "Cluster": slurmPartition, "DefaultAccount": usual, "DefaultQOS": "normal", "Descr": e, "Name": cmp.Or(e, map[string]string{"user": user, "cluster": slurmPartition}[thing]), "Org": e, "QOS": "high,low,normal", "User": user}
		if thing == "account" {
			cell["User"] = ""
		}
		var cells []string
		for _, c := range columns {
			cells = append(cells, cell[c.name])
		}
		rows = append(rows, cells)
	}
	for i, c := range columns {
		switch c.name { // These headers differ from the field names.
		case "DefaultAccount":
			columns[i].name = "Def Acct"
		case "DefaultQOS":
			columns[i].name = "Def QOS"
		}
	}
	a.printWide(given, columns, rows)
	return nil
}

// tenants are the names that --account takes.
func (a *app) tenants(ctx context.Context) ([]string, error) {
	c, err := a.connect()
	if err != nil {
		return nil, err
	}
	resp, err := c.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{Kind: string(config.KindTenant)})
	if err != nil {
		return nil, err
	}
	names := []string{"default"}
	for _, p := range resp.GetPolicies() {
		names = append(names, p.GetName())
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
