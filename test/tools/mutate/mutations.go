package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// mutation replaces one condition or one statement.
type mutation struct {
	file        *sourceFile
	position    token.Position
	kind        string
	from, to    int // byte offsets
	replacement string
	isStatement bool
	number      int // its switch, once it is drawn
}

// name identifies a mutation for as long as its file stays the same.
func (m *mutation) name() string { return fmt.Sprintf("%s:%s", m.position, m.kind) }

func (m *mutation) String() string {
	change := fmt.Sprintf("%s => %s", m.file.text[m.from:m.to], cmp.Or(m.replacement, "nothing"))
	return strings.Join(strings.Fields(change), " ")
}

// sourceFile is a file with all its possible mutations, the outer ones first.
type sourceFile struct {
	path, text string
	positions  *token.File
	clauseEnd  int // the offset behind the package's name
	mutations  []*mutation
}

func parseFile(path, text string) (*sourceFile, error) {
	set := token.NewFileSet()
	tree, err := parser.ParseFile(set, path, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	f := &sourceFile{path: path, text: text, positions: set.File(tree.Pos())}
	f.clauseEnd = f.positions.Offset(tree.Name.End())
	if !ast.IsGenerated(tree) {
		ast.Inspect(tree, f.visit)
	}
	return f, nil
}

func (f *sourceFile) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.GenDecl:
		return n.Tok != token.CONST // A constant cannot ask a switch.
	case *ast.IfStmt:
		if n.Init != nil || f.source(n.Cond) != "err != nil" { // Passing an error on is no rule.
			f.add("never", n.Pos(), n.Cond, "false")
		}
	case *ast.BinaryExpr:
		f.mutateOperator(n)
	case *ast.BlockStmt:
		f.mutateStatements(n.List)
	case *ast.CaseClause:
		f.mutateStatements(n.Body)
	case *ast.CommClause:
		f.mutateStatements(n.Body)
	}
	return true
}

var (
	otherLogic    = map[token.Token]string{token.LAND: "||", token.LOR: "&&"}
	otherEquality = map[token.Token]string{token.EQL: "!=", token.NEQ: "=="}
	otherBoundary = map[token.Token]string{token.LSS: "<=", token.LEQ: "<", token.GTR: ">=", token.GEQ: ">"}
)

func (f *sourceFile) mutateOperator(n *ast.BinaryExpr) {
	left, right := f.source(n.X), f.source(n.Y)
	if op, ok := otherLogic[n.Op]; ok {
		f.add("logic", n.OpPos, n, fmt.Sprintf("(%s) %s (%s)", left, op, right))
		f.add("left", n.OpPos, n, left)
		f.add("right", n.OpPos, n, right)
	}
	if op, ok := otherEquality[n.Op]; ok && left != "err" {
		f.add("equality", n.OpPos, n, left+" "+op+" "+right)
	}
	if op, ok := otherBoundary[n.Op]; ok {
		f.add("boundary", n.OpPos, n, left+" "+op+" "+right)
	}
}

// keptCalls are never dropped: the compiler needs a panic, a log line is no rule, and locks are the race detector's matter.
var keptCalls = regexp.MustCompile(`^panic$|(?i:log|logger)\.(Debug|Info|Warn|Error)$|\.R?(Lock|Unlock)$`)

func (f *sourceFile) mutateStatements(list []ast.Stmt) {
	for _, statement := range list {
		droppable := false
		switch s := statement.(type) {
		case *ast.AssignStmt:
			droppable = s.Tok != token.DEFINE
		case *ast.IncDecStmt:
			droppable = true
		case *ast.ExprStmt:
			call, isCall := s.X.(*ast.CallExpr)
			droppable = isCall && !keptCalls.MatchString(f.source(call.Fun))
		}
		if droppable {
			f.add("drop", statement.Pos(), statement, "")
		}
	}
}

func (f *sourceFile) source(n ast.Node) string {
	return f.text[f.positions.Offset(n.Pos()):f.positions.Offset(n.End())]
}

func (f *sourceFile) add(kind string, at token.Pos, n ast.Node, replacement string) {
	_, isStatement := n.(ast.Stmt)
	f.mutations = append(f.mutations, &mutation{
		file: f, position: f.positions.Position(at), kind: kind,
		from: f.positions.Offset(n.Pos()), to: f.positions.Offset(n.End()),
		replacement: replacement, isStatement: isStatement,
	})
}

// instrumented returns the file's text with each drawn mutation behind its switch.
func (f *sourceFile) instrumented() string {
	type insertion struct {
		offset, order int
		text          string
	}
	insertions := []insertion{{f.clauseEnd, 0, fmt.Sprintf("; import _mutant %q", switchPackage)}}
	for i, m := range f.mutations {
		if m.number == 0 {
			continue
		}
		on := fmt.Sprintf("_mutant.On(%d)", m.number)
		before, after := fmt.Sprintf("(%s && (%s) || !%[1]s && (", on, m.replacement), "))"
		if m.isStatement {
			before, after = "if !"+on+" { ", " }"
		}
		// An outer mutation opens first and closes last.
		insertions = append(insertions, insertion{m.from, i, before}, insertion{m.to, -i, after})
	}
	slices.SortFunc(insertions, func(a, b insertion) int { return cmp.Or(a.offset-b.offset, a.order-b.order) })
	var out strings.Builder
	copied := 0
	for _, in := range insertions {
		out.WriteString(f.text[copied:in.offset] + in.text)
		copied = in.offset
	}
	return out.String() + f.text[copied:]
}
