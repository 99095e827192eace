package identity

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Rule lists the roles that may call a method. Anyone stands for callers who
// have shown nothing.
type Rule []Role

// Anyone in a Rule opens a method to callers without a name.
const Anyone Role = "anyone"

var (
	readers    = Rule{Viewer, Submitter, Finance, Operator, Admin}
	submitters = Rule{Submitter, Operator, Admin}
	appliers   = Rule{Finance, Operator, Admin} // further limited by MayApply
	auditors   = Rule{Finance, Operator, Admin} // it names people and where they were
	uploaders  = Rule{Submitter, Operator, Admin, Agent}
	nodes      = Rule{Agent}
	servers    = Rule{Server}
)

// Methods says who may call what, by the full name that gRPC uses. What is not
// here nobody may call. What a caller may do with the job that a request names is
// decided by Rights.
var Methods = map[string]Rule{
	"/sluice.v1.AgentService/Enroll":         {Anyone}, // checks a join token, or the certificate to be renewed
	"/sluice.v1.AgentService/Session":        nodes,
	"/sluice.v1.AgentService/Attend":         nodes,
	"/sluice.v1.AgentService/ReadCheckpoint": nodes,
	"/sluice.v1.AgentService/ReportShutdown": nodes,
	"/sluice.v1.AgentService/AwaitLeader":    nodes,

	"/sluice.v1.Code/UploadCode":   submitters,
	"/sluice.v1.Code/DownloadCode": {Server, Agent}, // A node gets only the code of its own jobs.
	"/sluice.v1.Code/CopyCode":     servers,

	"/sluice.v1.Data/ListDataSets":    submitters,
	"/sluice.v1.Data/DeleteDataSet":   submitters,
	"/sluice.v1.Data/UndeleteDataSet": submitters,
	"/sluice.v1.Data/VerifyDataSet":   submitters,
	"/sluice.v1.Data/TakeOverStore":   {Admin},
	"/sluice.v1.Data/VerifyPieces":    servers,
	"/sluice.v1.Data/LocateDataSet":   submitters,
	"/sluice.v1.Data/OpenUpload":      uploaders,
	"/sluice.v1.Data/LinkPiece":       uploaders,
	"/sluice.v1.Data/FinishUpload":    uploaders,
	"/sluice.v1.Data/PutPiece":        {Submitter, Operator, Admin, Agent, Server},
	"/sluice.v1.Data/GetPiece":        {Submitter, Operator, Admin, Agent, Server}, // A node gets only what its orders name.
	"/sluice.v1.Data/CheckRoom":       servers,
	"/sluice.v1.Data/ListPieces":      servers,
	"/sluice.v1.Data/ReportCache":     nodes,

	"/sluice.v1.Peer/Propose":      servers,
	"/sluice.v1.Peer/Join":         servers,
	"/sluice.v1.Peer/FetchHistory": servers,
	"/sluice.v1.Peer/FetchTrends":  servers,
	"/sluice.v1.Peer/ListHeld":     servers,
	"/sluice.v1.Peer/ListLacking":  servers,
	"/sluice.v1.Peer/Describe":     servers,
	"/sluice.v1.Peer/Certify":      servers,
	"/sluice.v1.Peer/Greet":        servers,
	"/sluice.v1.Peer/Notify":       servers,
	"/sluice.v1.Peer/GetTime":      {Anyone},
	"/sluice.v1.Peer/GetSetup":     {Anyone},
	"/sluice.v1.Peer/JoinEtcd":     servers,
	"/sluice.v1.Peer/Examine":      {Server, Agent}, // a node is told nothing of jobs and tokens

	"/sluice.v1.Peer/CheckAddresses": servers,
	"/sluice.v1.Peer/CancelJoin":     servers,
	"/sluice.v1.Peer/ShareAuthority": servers, // further limited to who shall hold the key

	"/sluice.v1.Cluster/GetMembers":         {Operator, Admin},
	"/sluice.v1.Cluster/TransferLeadership": {Admin},
	"/sluice.v1.Cluster/RemoveServer":       {Admin},
	"/sluice.v1.Cluster/SaveSnapshot":       {Admin},
	"/sluice.v1.Cluster/CreateBackup":       {Admin},
	"/sluice.v1.Cluster/RaiseCommands":      {Admin},
	"/sluice.v1.Cluster/FenceNode":          {Admin},
	"/sluice.v1.Cluster/MoveNode":           {Admin},
	"/sluice.v1.Cluster/ReleaseDevice":      {Operator, Admin},
	"/sluice.v1.Cluster/AdoptDevices":       {Operator, Admin},
	"/sluice.v1.Cluster/ForgetDevices":      {Operator, Admin},
	"/sluice.v1.Cluster/DrainNodes":         {Operator, Admin},
	"/sluice.v1.Cluster/ResumeNodes":        {Operator, Admin},
	"/sluice.v1.Cluster/RemoveNode":         {Admin},
	"/sluice.v1.Cluster/GetAuthority":       {Operator, Admin},
	"/sluice.v1.Cluster/ReplaceAuthority":   {Admin},
	"/sluice.v1.Cluster/KeepAuthority":      {Admin},
	"/sluice.v1.Cluster/ListNames":          {Operator, Admin},
	"/sluice.v1.Cluster/ChangeNames":        {Admin},

	"/sluice.v1.Operator/GetStatus":    readers,
	"/sluice.v1.Operator/ListNodes":    readers,
	"/sluice.v1.Operator/ListGpus":     readers,
	"/sluice.v1.Operator/GpuLogs":      {Operator, Admin},
	"/sluice.v1.Operator/TendDevices":  {Operator, Admin},
	"/sluice.v1.Operator/ReplaceBoard": {Operator, Admin},
	"/sluice.v1.Operator/SubmitJob":    submitters,
	"/sluice.v1.Operator/ListJobs":     readers,
	"/sluice.v1.Operator/GetJob":       readers,
	"/sluice.v1.Operator/CancelJob":    submitters,
	"/sluice.v1.Operator/HoldJob":      submitters,
	"/sluice.v1.Operator/ReleaseJob":   submitters,
	"/sluice.v1.Operator/RequeueJob":   submitters,
	"/sluice.v1.Operator/PreviewStops": readers,
	"/sluice.v1.Operator/UpdateJob":    submitters,
	"/sluice.v1.Operator/ChangeJobs":   submitters,
	"/sluice.v1.Operator/SignalJob":    submitters,
	"/sluice.v1.Operator/ExecJob":      submitters,
	"/sluice.v1.Operator/JobLogs":      readers,
	"/sluice.v1.Operator/ReadJobFiles": readers,

	"/sluice.v1.Operator/ListJobFiles":   readers,
	"/sluice.v1.Operator/DeleteJobFiles": submitters,
	"/sluice.v1.Operator/GetDiskUsage":   readers,

	"/sluice.v1.Operator/SaveDataSet":   submitters,
	"/sluice.v1.Operator/WriteJobFiles": submitters,
	"/sluice.v1.Operator/ExplainGpu":    readers,
	"/sluice.v1.Operator/ExplainJob":    readers,
	"/sluice.v1.Operator/ListPolicies":  readers,

	"/sluice.v1.Operator/ExplainTarget":    readers,
	"/sluice.v1.Operator/ListTargets":      readers,
	"/sluice.v1.Operator/GetTargetHistory": readers,

	"/sluice.v1.Operator/GetObligations":    readers,
	"/sluice.v1.Operator/GetAnswerProgress": readers,

	"/sluice.v1.Operator/ComparePolicies": readers,
	"/sluice.v1.Operator/GetPlanAhead":    readers,
	"/sluice.v1.Operator/PriceJob":        readers,
	"/sluice.v1.Operator/PriceRent":       readers,

	"/sluice.v1.Operator/PlanPolicy":    readers,
	"/sluice.v1.Operator/ApplyPolicy":   appliers,
	"/sluice.v1.Operator/GetTimeline":   readers,
	"/sluice.v1.Operator/ListProposals": appliers,
	"/sluice.v1.Operator/JudgeProposal": appliers, // further limited by MayApprove

	"/sluice.v1.Operator/GetFleet":   readers,
	"/sluice.v1.Operator/GetMoney":   readers,
	"/sluice.v1.Operator/GetBooks":   readers,
	"/sluice.v1.Operator/ListMonths": readers,
	"/sluice.v1.Operator/CloseMonth": {Finance, Admin},

	"/sluice.v1.Operator/ReviewMonth": readers,
	"/sluice.v1.Operator/GetPower":    readers,

	"/sluice.v1.Operator/GetTrend":     readers,
	"/sluice.v1.Operator/GetFleetPast": readers,

	"/sluice.v1.Operator/GetPlaceTrend":     readers,
	"/sluice.v1.Operator/ExplainDip":        readers,
	"/sluice.v1.Operator/ListPastIncidents": readers,

	"/sluice.v1.Operator/ImportPayments": {Finance, Admin},
	"/sluice.v1.Operator/ListPayments":   readers,
	"/sluice.v1.Operator/ListImports":    auditors,
	"/sluice.v1.Operator/UndoImport":     {Finance, Admin},
	"/sluice.v1.Operator/Reprice":        {Finance, Admin},
	"/sluice.v1.Operator/GetBridge":      readers,
	"/sluice.v1.Operator/GetTenantCosts": readers,
	"/sluice.v1.Operator/ExportBooks":    readers,
	"/sluice.v1.Operator/ListStatements": readers,
	"/sluice.v1.Operator/GiveCredit":     {Finance, Admin},

	"/sluice.v1.Operator/AllowAccounts": {Operator, Admin},

	"/sluice.v1.Operator/VerifyLedger": readers,
	"/sluice.v1.Operator/CheckPool":    {Operator, Admin},
	"/sluice.v1.Operator/CheckFeed":    readers,
	"/sluice.v1.Operator/ListCoins":    readers,
	"/sluice.v1.Operator/Watch":        readers,
	"/sluice.v1.Operator/IssueToken":   {Admin},
	"/sluice.v1.Operator/ListTokens":   {Admin},
	"/sluice.v1.Operator/RevokeToken":  {Admin},

	"/sluice.v1.Operator/ApplyService":  submitters, // Only an admin may lend.
	"/sluice.v1.Operator/ScaleService":  submitters,
	"/sluice.v1.Operator/DeleteService": submitters,
	"/sluice.v1.Operator/ListServices":  readers,
	"/sluice.v1.Operator/GetService":    readers,
	"/sluice.v1.Operator/ListEndpoints": readers,

	"/sluice.v1.Operator/RestartService": submitters,

	"/sluice.v1.Operator/SetSecret":     submitters,
	"/sluice.v1.Operator/ListSecrets":   submitters,
	"/sluice.v1.Operator/DeleteSecret":  submitters,
	"/sluice.v1.Operator/RotateSecrets": {Admin},

	"/sluice.v1.Operator/ListReceivers":     {Operator, Admin},
	"/sluice.v1.Operator/SetReceiver":       {Admin},
	"/sluice.v1.Operator/DeleteReceiver":    {Admin},
	"/sluice.v1.Operator/TestReceiver":      {Admin},
	"/sluice.v1.Operator/FindTelegramChats": {Admin},

	"/sluice.v1.Operator/RemoveTenant": {Admin},
	"/sluice.v1.Operator/ListUsers":    {Admin},
	"/sluice.v1.Operator/GetUser":      {Admin},
	"/sluice.v1.Operator/RemoveUser":   {Admin},

	"/sluice.v1.Operator/ListIncidents": readers,
	"/sluice.v1.Operator/TakeIncident":  {Operator, Admin},
	"/sluice.v1.Operator/DropIncident":  {Operator, Admin},
	"/sluice.v1.Operator/ListLegacy":    readers,
	"/sluice.v1.Operator/GetCaller":     readers,

	"/sluice.v1.Operator/BeginLogin":  {Anyone}, // a provider says who it is
	"/sluice.v1.Operator/FinishLogin": {Anyone},
	"/sluice.v1.Operator/EndLogin":    {Anyone}, // of the caller, who may have no role

	"/sluice.v1.Operator/ListAudit":    auditors,
	"/sluice.v1.Operator/GetAuditHead": auditors,
	"/sluice.v1.Operator/VerifyAudit":  auditors,

	"/sluice.v1.Operator/ListCalls":   auditors,
	"/sluice.v1.Operator/GetProof":    auditors,
	"/sluice.v1.Operator/GetQuarters": readers,
}

// bySite are the methods of operators that those of a site may call as well. Whose the
// object is, the method itself finds out: see Operates.
var bySite = []string{"/sluice.v1.Operator/ApplyPolicy", "/sluice.v1.Operator/TakeIncident", "/sluice.v1.Operator/DropIncident", "/sluice.v1.Operator/TendDevices", "/sluice.v1.Cluster/ReleaseDevice", "/sluice.v1.Cluster/GetMembers",
	"/sluice.v1.Cluster/AdoptDevices", "/sluice.v1.Operator/ReplaceBoard",
	"/sluice.v1.Cluster/ForgetDevices", "/sluice.v1.Cluster/DrainNodes", "/sluice.v1.Cluster/ResumeNodes", "/sluice.v1.Operator/GpuLogs"}

// Caller is who sent a request. The zero Caller has shown nothing.
type Caller struct {
	Name    string // of the person or machine
	Roles   []Role
	TokenID string // of the person's token; empty for machines
	From    string // address that the request came from; empty = not known
	Client  string // with what: cli, page, rest or grpc; empty = not known
	Browser string // It is set while a browser signs in.
	// User owns the token. It is empty unless the state has the token, and readers call UserID.
	User workload.UserID
	// Tenant is the only one in which the token is good; empty = all.
	Tenant workload.TenantName

	// Tenants are those to which the caller is confined; nil where they see the whole fleet.
	Tenants []workload.TenantName

	// Sites are those that the caller operates, where not all are theirs.
	Sites []workload.SiteName

	// Login: the person has no roles but by bindings, which may name their Groups.
	Login  bool
	Groups []string

	Session bool // The token is that of a browser which signed in by a link, and logging out revokes it.

	sets            []string              // It joins the key sets of the person's finance bindings.
	operatorFinance bool                  // see UsesOperatorFinance
	memberOf        []workload.TenantName // It lists the tenants of a person who also sees the whole fleet.

	shown  []Role    // by the token, whatever bindings make of them
	issued time.Time // of a machine's certificate
	id     Identity  // likewise

	revoked bool
}

// Revoked reports whether the machine's certificate is revoked. Only Greet lets such a caller in.
func (c Caller) Revoked() bool { return c.revoked }

// Has reports whether the caller has a role.
func (c Caller) Has(r Role) bool { return slices.Contains(c.Roles, r) }

// Operates reports whether the caller may give orders at a site.
func (c Caller) Operates(site workload.SiteName) bool {
	return c.Has(Operator) || c.Has(Admin) || site != "" && slices.Contains(c.Sites, site)
}

// Actor is the caller as the log records it.
func (c Caller) Actor() string {
	switch {
	case c.Name == "":
		return "anonymous"
	case c.TokenID == "" && c.Has(Server):
		return "server/" + c.Name
	case c.TokenID == "" && c.Has(Agent):
		return "node/" + c.Name
	default:
		return c.Name
	}
}

// UserID returns the id under which the caller owns things.
func (c Caller) UserID() workload.UserID { return workload.UserIDOf(c.Actor(), c.User) }

// Authorize returns an error of kind Denied unless the caller may call the
// method.
func Authorize(method string, c Caller) error {
	rule, ok := Methods[method]
	if !ok {
		return workload.Errorf(workload.Denied, "nobody may call %.200q", method)
	}
	name := method[strings.LastIndexByte(method, '/')+1:]
	c = c.calling(method)
	if c.Confined() && !slices.Contains(rule, Anyone) && !slices.Contains(tenantMethods, name) {
		return c.CheckFleetAccess()
	}
	for _, r := range rule {
		if r == Anyone || c.Has(r) {
			return nil
		}
	}
	if c.Confined() && c.Has(Viewer) && slices.Contains(memberMethods, name) {
		return nil
	}
	if c.UsesOperatorFinance(method) {
		return nil
	}
	if len(c.Sites) > 0 && slices.Contains(bySite, method) {
		return nil
	}
	if c.Name == "" {
		return workload.Errorf(workload.Denied, "you are not logged in: %s needs a token or a certificate", name).
			Hint("run sluice login, set SLUICE_TOKEN, or use the dashboard's link with its token")
	}
	if len(c.Roles) == 0 {
		return c.unboundError()
	}
	return workload.Errorf(workload.Denied, "%s may not call %s: this requires the role %s", c.Actor(), name, rule)
}

// String names the roles in a sentence.
func (r Rule) String() string {
	names := make([]string, len(r))
	for i, role := range r {
		names[i] = string(role)
	}
	return strings.Join(names, " or ")
}

// MayApply says whether a caller whom Methods lets apply policy may touch
// documents of these kinds: finance sets targets, and what its bindings add. The error is
// of kind Denied.
func MayApply(c Caller, kinds []string) error {
	if c.Has(Admin) || c.Has(Operator) {
		return nil
	}
	for _, k := range kinds {
		if !slices.Contains(c.financeWrites(), k) {
			return workload.Errorf(workload.Denied, "%s may not change a %s", c.Actor(), k).
				Hint("the role finance may change only Target documents, and Tariffs, a Tenant's budget or its prices " +
					"if its RoleBinding has sets: [prices, budgets, customers]; operator and admin may change the others")
		}
	}
	if !c.Has(Finance) {
		return workload.Errorf(workload.Denied, "%s may not change policy", c.Actor())
	}
	return nil
}

// MaySpeakFor says whether a node's or server's certificate is that of the name
// which a message claims.
func MaySpeakFor(c Caller, role Role, name string) error {
	if c.TokenID == "" && c.Has(role) && c.Name == name {
		return nil
	}
	return workload.Errorf(workload.Denied, "%s may not act on behalf of %s", c.Actor(), name)
}

// MayApprove says whether a caller may approve what somebody else changes in documents of
// these kinds: who may change them, and finance also where the money goes.
func MayApprove(c Caller, kinds []string) error {
	money := append(c.financeWrites(), "Wallet", "Pool")
	if c.Has(Finance) && !slices.ContainsFunc(kinds, func(k string) bool { return !slices.Contains(money, k) }) {
		return nil
	}
	return MayApply(c, kinds)
}
