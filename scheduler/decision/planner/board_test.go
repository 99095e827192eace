package planner

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// writers lists, for each type that a Board holds, the functions that may write its fields.
// A type's name stands for all its methods.
var writers = map[string][]string{
	"Board":     {"beginBoard", "composeAfter", "Board.withRows"}, // The last writes a copy.
	"base":      {"newBase", "base.withoutOffers"},                // The second writes a copy.
	"sites":     {"newSites"},
	"zones":     {"newZones"},
	"budgets":   nil,
	"excluded":  {"newExcluded", "excluded.setAside", "excluded.yieldToCaps", "excluded.setAsideGangs", "excluded.whyOverBudget", "excluded.evict"},
	"inventory": {"newInventory"},
	"class":     {"newInventory", "sites.newClass"},
	"topology":  {"listFleet"},
	"survey":    {"newSurvey"},
	"layout":    {"newLayout", "layout.add"},
	"cohort":    {"layout.add"},
	"unit":      {"newLayout"},
	"headroom":  {"newHeadroom", "headroom.deduct", "headroom.keepSpare"},
	"paces":     {"newPaces"},
	"queue":     {"newQueue", "queue.addGuarantees", "queue.ask"},
	"kin":       {"newQueue", "lineup.add", "queue.ask"},
	"member":    {"newQueue", "queue.applyFairShare"},
	"dwell":     {"newDwell", "dwell.openForRoom"},
	"mining":    {"miningBuilder"},
	"cell":      {"miningBuilder"},
	"values":    {"newValues"},
	"later":     {"newLater"},
	"calls":     {"newCalls"},
	"gangHolds": {"gangHoldBuilder"},
	"exchange":  {"exchangeBuilder"},
	"offering":  {"offerBuilder"},
	"offer":     {"offerBuilder"},
	"energy":    {"energyBuilder"},
}

// Go has no read-only fields, so this test looks at every assignment of the package. It
// does not follow a slice, map or pointer that is copied to a variable first.
func TestOnlyItsStepWritesAFinding(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	fset := token.NewFileSet()
	var files []*ast.File
	for _, name := range slices.DeleteFunc(names, func(n string) bool { return strings.HasSuffix(n, "_test.go") }) {
		f, err := parser.ParseFile(fset, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	checker := types.Config{Error: func(error) {}} // imports stay unknown: own fields resolve without them
	pkg, _ := checker.Check("planner", fset, files, info)
	owners := map[types.Object]string{}
	for name := range writers {
		for field := range pkg.Scope().Lookup(name).Type().Underlying().(*types.Struct).Fields() {
			owners[field] = name
		}
	}
	for _, f := range files {
		for _, decl := range f.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			receiver, name := "", fn.Name.Name
			if fn.Recv != nil {
				receiver = strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*")
				name = receiver + "." + name
			}
			for _, field := range assignedFields(fn, func(id *ast.Ident) bool { return owners[info.Uses[id]] != "" }) {
				owner := owners[info.Uses[field]]
				if may := writers[owner]; !slices.Contains(may, name) && !slices.Contains(may, receiver) {
					t.Errorf("%s: %s writes %s.%s; only %v may", fset.Position(field.Pos()), name, owner, field.Name, may)
				}
			}
		}
	}
}

// assignedFields lists the innermost watched field of everything that a function assigns to.
func assignedFields(fn *ast.FuncDecl, watched func(*ast.Ident) bool) []*ast.Ident {
	var out []*ast.Ident
	var target func(ast.Expr)
	target = func(e ast.Expr) {
		switch e := e.(type) {
		case *ast.IndexExpr:
			target(e.X)
		case *ast.SelectorExpr:
			if watched(e.Sel) {
				out = append(out, e.Sel)
			} else {
				target(e.X)
			}
		}
	}
	ast.Inspect(fn, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, e := range n.Lhs {
				target(e)
			}
		case *ast.IncDecStmt:
			target(n.X)
		case *ast.CallExpr:
			if f := types.ExprString(n.Fun); f == "delete" || f == "clear" || strings.HasPrefix(f, "slices.Sort") {
				target(n.Args[0])
			}
		}
		return true
	})
	return out
}

// The API explains from the leader's round without a lock, so no question may fill a cache.
func TestQuestionsLeaveABoardAsItWas(t *testing.T) {
	w := newWorld(t, "kind: Override\nname: o\nscope: {site: north}\npower: {to: 200W}\nreason: test\n")
	w.node("n1", "north", "g1", 4)
	w.run()
	jobs := []workload.JobID{w.submit("capped", 1, "0.5"), w.submit("cheap", 1, "0.001")}
	v := w.s.View()
	r, _ := Compose(v, v.Policy, w.at, w.at).Decide(nil, decide.Budget{})
	r.Plan()
	r.Forecast()
	r.Openings(v)
	for _, id := range jobs {
		r.ExplainJob(id)
	}
	if _, err := r.ExplainDevice("n1/0"); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(r.Board, compose(v, v.Policy, w.at, w.at, r.Board.terms)) {
		t.Error("the board has changed")
	}
}
