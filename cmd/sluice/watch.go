package main

import (
	"bytes"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/wire"
)

// watchList shows a list once, or again after every change with --watch: a
// redrawn table on a terminal, and for -o json and jsonl one line for each item
// that is new or has changed.
func watchList[T proto.Message](ctx context.Context, a *app, c *client.Client, l list[T], fetch func() ([]T, error)) error {
	if !a.view.watch {
		items, err := fetch()
		if err != nil {
			return err
		}
		return l.show(a, items)
	}
	lined := a.view.format == "json" || a.view.format == "jsonl"
	last := make(map[string][]byte)
	return c.Repeat(ctx, func() error {
		items, err := fetch()
		if err != nil {
			return err
		}
		if !lined {
			return a.redraw(func() error { return l.show(a, items) })
		}
		for _, it := range items {
			raw := wire.JSON(it)
			if name := l.name(it); !bytes.Equal(last[name], raw) {
				last[name] = bytes.Clone(raw)
				if _, err := a.out.Write(append(raw, '\n')); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// redraw prints in one write, over the last screen where there is one.
func (a *app) redraw(show func() error) error {
	out := a.out
	var b bytes.Buffer
	a.out = &b
	err := show()
	a.out = out
	if err != nil {
		return err
	}
	if a.outTTY {
		out.Write([]byte("\x1b[H\x1b[2J"))
	}
	_, err = out.Write(b.Bytes())
	return err
}
