package batch

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

// mpiImport matches Python source that uses MPI.
var mpiImport = pattern.New(`(?m)(^|;) *(from|import) mpi4py\b`)

// singletonWarning returns a warning if the tasks of a step are MPI programs that will not find each other.
// Each would then be rank 0 of 1, and the step would succeed with a wrong result.
func singletonWarning(l Launch, tasks int) string {
	if tasks < 2 || len(l.Argv) == 0 {
		return ""
	}
	path := ""
	for _, kv := range l.Env {
		if value, ok := strings.CutPrefix(kv, "PATH="); ok {
			path = value
		}
	}
	program, _ := lookPath(l.Argv[0], l.Dir, path) // The task reports a missing program.
	head := readHead(l.Dir, program)
	isBinary := bytes.HasPrefix(head, []byte("\x7fELF"))
	usesMPI := func(arg string) bool {
		isScript := strings.HasSuffix(arg, ".py")
		return strings.HasPrefix(arg, "mpi4py") || mpiImport.MatchString(arg) || (isScript && mpiImport.Get().Match(readHead(l.Dir, arg)))
	}
	const warning = "warning: each task will start as a separate MPI program of one rank; "
	switch {
	case isBinary && bytes.Contains(head, []byte("libmpi.so.40")): // That is the library of Open MPI.
		return warning + "start Open MPI with mpirun in place of srun"
	case l.MPI, slices.Contains([]string{"mpirun", "mpiexec"}, filepath.Base(program)):
		return ""
	case isBinary && bytes.Contains(head, []byte("libmpi")), slices.ContainsFunc(l.Argv, usesMPI):
		return warning + "add --mpi=pmi2 for MPICH, Intel MPI and MVAPICH, or start Open MPI with mpirun"
	}
	return ""
}

// readHead reads the start of a regular file, where a program names its libraries and a script its imports.
func readHead(dir, name string) []byte {
	if !filepath.IsAbs(name) {
		name = filepath.Join(dir, name)
	}
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, 256<<10))
	return head
}
