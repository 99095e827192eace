package decide

// Certificate proves the plan's distance from the best. Values are in
// nano-units per hour (1/1000 micro), exact integers. Duals hold the prices
// at which the Lagrangian bound is evaluated; see DESIGN.md for the formula and
// the units. With Enumerated the bound comes from an exhaustive search that
// Verify repeats; one that was too long to repeat proves nothing and is not
// claimed.
type Certificate struct {
	ValueNano  int64       `json:"value_nano_per_hour"`
	BoundNano  int64       `json:"bound_nano_per_hour"`
	ScaleNano  int64       `json:"scale_nano_per_hour"` // It is the plan's gross revenue plus its absolute energy cost.
	Enumerated bool        `json:"enumerated"`
	Duals      Duals       `json:"duals"`
	Tiers      []TierProof `json:"tiers"`
	Tree       []TreeNode  `json:"tree,omitempty"` // It proves a tighter bound than Duals alone.
}

// Duals are the prices of the certificate, all non-negative.
type Duals struct {
	Class []int64 `json:"class"` // The unit is nano per device and hour.
	Zone  []int64 `json:"zone"`  // The unit is 1e-6 nano per watt.
	Row   []int64 `json:"row"`   // The unit is nano per device for a tenant's row, else 1e-9 nano per row unit (ppm x measure).
	Place []int64 `json:"place"` // The unit is nano per place of a place row; see solve/places.go.
	Moves int64   `json:"moves"` // The unit is nano per move.
}

// TierProof states the plan's shortfall in one tier of soft rows, and a lower bound on the shortfall of any plan
// that does no worse in the stronger tiers. Both are in row units (ppm x devices, ppm x watts, ppm x micro, ppm x
// jobs). Duals, if present, are the prices that prove ShortBound, with one row unit in place of one nano; see
// DESIGN.md, "Proof".
type TierProof struct {
	Tier       int    `json:"tier"`
	Short      int64  `json:"short"`
	ShortBound int64  `json:"short_bound"`
	Duals      *Duals `json:"duals,omitempty"`
}

// TreeNode is one case of a proof by cases, in preorder: an inner node is
// followed by the cases where none of its Offers runs, then by those where one
// of them does. All offers of a node are of one job, and a job runs at most one
// offer, so the two cover every plan. A leaf has no Offers.
//
// A leaf is proven by prices: its bound is the Lagrangian of DESIGN.md, "Proof",
// in which each job pays Job for running at all and each class then takes the
// set of jobs that earns it most within its devices and places. Or no plan is
// left in it: what has to run does not fit.
type TreeNode struct {
	Offers     []int   `json:"offers,omitempty"`
	BoundNano  int64   `json:"bound_nano_per_hour"`  // A leaf proves this bound for its case.
	Impossible bool    `json:"impossible,omitempty"` // No plan is left in this leaf.
	Duals      *Duals  `json:"duals,omitempty"`      // This and the fields below are set in a leaf that is not Impossible.
	Quota      []int64 `json:"quota,omitempty"`      // The unit is nano per place of a tenant; see solve/quotas.go.
	Job        []int64 `json:"job,omitempty"`        // It is in nano per job. For a job that may stay off, it is at least the value of not running.
	Packs      []int64 `json:"packs,omitempty"`      // Each class's best set of jobs gains at most this many nano.
}

// MaxEnumeration limits the steps that Verify takes for one enumerated proof, to a fraction of a second. Each
// choice counts one step, each set of jobs whose nodes are counted PackSteps, and each complete plan that is
// evaluated JudgeSteps. A search that takes more steps is no proof (see Certificate.Enumerated).
const (
	MaxEnumeration = 1_000_000
	PackSteps      = 10
	JudgeSteps     = 50
)
