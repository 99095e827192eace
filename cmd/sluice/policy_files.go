package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/workload"
)

const filesHelp = `All files of -f form one change, which comes into force whole or not at all. FILE may
contain several documents, separated by lines of ---. A folder gives its *.yaml, *.yml
and *.json files in the order of their names. Hidden files and files with only comments
are skipped, and so are subfolders without -R. A document may appear in two
files if both copies are equal.

The command lists the documents in force that a folder lacks, and keeps them. With --prune they are removed
in the same change, except orders (Override).`

// fileFlags are the files of one change of policy.
type fileFlags struct {
	names     []string
	recursive bool
	prune     bool
}

func (f *fileFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP(&f.names, "file", "f", nil, "`FILE` or folder with the documents, - for standard input; may be repeated")
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "R", false, "take the folders inside a folder too")
}

// addWithPrune is add for the verbs that compare files with the policy in force.
func (f *fileFlags) addWithPrune(cmd *cobra.Command) {
	f.add(cmd)
	cmd.Flags().BoolVar(&f.prune, "prune", false, "remove the documents in force that the files lack, except orders")
}

// hasFolder reports whether the flags name a folder, which may be meant as the whole policy.
func (f fileFlags) hasFolder() bool {
	return slices.ContainsFunc(f.names, func(name string) bool {
		info, err := os.Stat(name)
		return name != "-" && err == nil && info.IsDir()
	})
}

// String repeats the flags, safe to paste into a shell.
func (f fileFlags) String() string {
	var b strings.Builder
	for i, name := range f.names {
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteString("-f " + quoteArg(name))
	}
	if f.recursive {
		b.WriteString(" -R")
	}
	if f.prune {
		b.WriteString(" --prune")
	}
	return b.String()
}

// onlyFiles refuses arguments: `-f *.yaml` becomes one -f and many of them.
func onlyFiles(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return usagef("%s: %q is one argument too many", cmd.CommandPath(), args[0]).Hint("-f takes one name: give it the folder, or repeat it for each file")
}

// source is a file that was read.
type source struct {
	name  string
	text  string
	found bool // in a folder, not named
}

// read returns the files that the flags name, in their order.
func (f fileFlags) read(a *app, cmd *cobra.Command) ([]source, error) {
	if len(f.names) == 0 || slices.Contains(f.names, "") {
		return nil, usagef("%s: -f FILE is missing", cmd.CommandPath()).Hint("%s -f FILE", cmd.CommandPath())
	}
	if first := slices.Index(f.names, "-"); first >= 0 && slices.Contains(f.names[first+1:], "-") {
		return nil, usagef("%s: standard input can be read once, not twice", cmd.CommandPath())
	}
	var sources []source
	for _, name := range f.names {
		if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
			sources = append(sources, source{name: name}) // what cannot be read is said when it is read
			continue
		}
		inside, folders, err := f.folder(name)
		if err != nil {
			return nil, err
		}
		if len(inside) == 0 {
			e := workload.Errorf(workload.NotFound, "%s: the folder has no *.yaml, *.yml or *.json", name)
			if folders && !f.recursive {
				e.Hint("-R takes the folders inside it too")
			}
			return nil, e
		}
		if f.prune && !f.recursive {
			if all, _, err := (fileFlags{recursive: true}).folder(name); err == nil {
				if at := slices.IndexFunc(all, func(file string) bool { return !slices.Contains(inside, file) && !f.covers(file) }); at >= 0 {
					return nil, usagef("--prune would remove the documents of %s, which is not read", all[at]).Hint("-R takes the folders inside %s too", name)
				}
			}
		}
		for _, file := range inside {
			sources = append(sources, source{name: file, found: true})
		}
	}
	for i := range sources {
		data, err := a.readDocument(sources[i].name)
		if err != nil {
			return nil, err
		}
		sources[i].text = strings.TrimPrefix(string(unixLines(data)), "\ufeff")
	}
	return sources, nil
}

// covers reports whether the flags name a file, or its folder.
func (f fileFlags) covers(file string) bool {
	return slices.ContainsFunc(f.names, func(name string) bool {
		return filepath.Clean(name) == file || filepath.Clean(name) == filepath.Dir(file)
	})
}

// folder lists the documents of a folder and tells whether it has folders.
func (f fileFlags) folder(dir string) (files []string, folders bool, err error) {
	entries, err := os.ReadDir(dir) // in order of name
	if err != nil {
		return nil, false, workload.Errorf(workload.Invalid, "%w", err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue // left by editors and file managers
		}
		path := filepath.Join(dir, e.Name())
		switch {
		case e.IsDir():
			folders = true
			if f.recursive {
				more, _, err := f.folder(path)
				if err != nil {
					return nil, false, err
				}
				files = append(files, more...)
			}
		case slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path))):
			files = append(files, path)
		}
	}
	return files, folders, nil
}
