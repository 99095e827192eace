package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"
)

// trial is a drawn mutation and what the tests have made of it.
type trial struct {
	*mutation
	reached, caught bool
}

// tryAll runs the tests of each mutant's own package, and then those of its users on the survivors.
func tryAll(ctx context.Context, drawn []*mutation, suites []*suite) ([]*trial, error) {
	dir, err := os.MkdirTemp("", "mutate-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	var trials []*trial
	for i, m := range drawn {
		m.number = i + 1
		trials = append(trials, &trial{mutation: m})
	}
	overlay, err := writeOverlay(dir, drawn)
	if err != nil {
		return nil, err
	}
	for _, own := range []bool{true, false} {
		for _, s := range suites {
			var open []*trial
			for _, t := range trials {
				home := filepath.Dir(t.file.path)
				if !t.caught && s.imports[home] && own == (home == s.dir) {
					open = append(open, t)
				}
			}
			if err := trySuite(ctx, s, overlay, open); err != nil {
				return nil, err
			}
		}
	}
	return trials, nil
}

func trySuite(ctx context.Context, s *suite, overlay string, trials []*trial) error {
	if len(trials) == 0 {
		return nil
	}
	if err := s.prepare(ctx, overlay); err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(*jobs)
	for _, t := range trials {
		group.Go(func() error {
			failed, reached := s.try(ctx, t.mutation)
			t.reached = t.reached || reached
			if failed != "" && ctx.Err() == nil {
				t.caught = true
				fmt.Printf("caught    %s by ./%s %s\n", t.name(), s.dir, failed)
			}
			return ctx.Err()
		})
	}
	return group.Wait()
}

// writeOverlay writes the mutated files for Go's -overlay, so that the checkout stays as it is.
func writeOverlay(dir string, drawn []*mutation) (string, error) {
	replace := map[string]string{}
	for _, m := range drawn {
		if replace[m.file.path] != "" {
			continue
		}
		mutated := filepath.Join(dir, fmt.Sprintf("%d.go", m.number))
		replace[m.file.path] = mutated
		if err := os.WriteFile(mutated, []byte(m.file.instrumented()), 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o600)
}
