package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// switches let a test do more without -short, as root, with a tool or with the recorded inputs.
// Package rapid draws fewer cases under -short, and a script of testscript can ask for a tool.
var switches = []string{"testing.Short", "testenv.Size", "testenv.Sample", "rapid.Check", "rapid.MakeCheck", "testscript.Run",
	"os.Geteuid", "os.Getuid", "exec.LookPath", `"SLUICE_DATA"`}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// source describes one package with its tests. It goes by names alone, so declarations of the same
// name count as one. That can only make a test run once too often.
type source struct {
	tests        []string
	declarations []declaration
}

// A declaration is in use once all its names are. A method has two: its own and its receiver's type.
type declaration struct{ names, uses []string }

func parseFolder(folder string) (*source, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	s := &source{}
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".go" {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(folder, entry.Name()), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		s.addFile(file, strings.HasSuffix(entry.Name(), "_test.go"))
	}
	return s, nil
}

func (s *source) addFile(file *ast.File, hasTests bool) {
	ast.Inspect(file, func(node ast.Node) bool {
		declare := func(names ...string) { s.declarations = append(s.declarations, declaration{names, namesIn(node)}) }
		switch decl := node.(type) {
		case *ast.FuncDecl:
			name := decl.Name.Name
			if decl.Recv != nil {
				declare(name, namesIn(decl.Recv.List[0].Type)[0])
				break
			}
			declare(name)
			if hasTests && name != "TestMain" && testName.MatchString(name) {
				s.tests = append(s.tests, name)
			}
		case *ast.TypeSpec:
			declare(decl.Name.Name)
		case *ast.ValueSpec:
			for _, name := range decl.Names {
				declare(name.Name)
			}
		default:
			return true
		}
		return false
	})
}

// namesIn lists the identifiers, qualified identifiers and literals below a node.
func namesIn(root ast.Node) (names []string) {
	for node := range ast.Preorder(root) {
		switch node := node.(type) {
		case *ast.Ident:
			names = append(names, node.Name)
		case *ast.BasicLit:
			names = append(names, node.Value)
		case *ast.SelectorExpr:
			if pkg, ok := node.X.(*ast.Ident); ok {
				names = append(names, pkg.Name+"."+node.Sel.Name)
			}
		}
	}
	return names
}

// varies reports whether the test, or the code that runs before it, can reach a switch within its package.
func (s *source) varies(test string) bool {
	used := map[string]bool{test: true, "TestMain": true, "init": true}
	unused := func(name string) bool { return !used[name] }
	visited := make([]bool, len(s.declarations))
	for grown := true; grown; {
		grown = false
		for i, decl := range s.declarations {
			if visited[i] || slices.ContainsFunc(decl.names, unused) {
				continue
			}
			visited[i], grown = true, true
			for _, name := range decl.uses {
				used[name] = true
			}
		}
	}
	return slices.ContainsFunc(switches, func(name string) bool { return used[name] })
}
