package output

import (
	"bytes"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/wire"
)

// WatchList shows a list once, or again after every change with --watch: a
// redrawn table on a terminal, and for -o json and jsonl one line for each item
// that is new or has changed.
func WatchList[T proto.Message](ctx context.Context, a *Printer, c *client.Client, l List[T], fetch func() ([]T, error)) error {
	if !a.View.Watch {
		items, err := fetch()
		if err != nil {
			return err
		}
		return l.Show(a, items)
	}
	lined := a.View.Format == "json" || a.View.Format == "jsonl"
	last := make(map[string][]byte)
	return c.Repeat(ctx, func() error {
		items, err := fetch()
		if err != nil {
			return err
		}
		if !lined {
			return a.Redraw(func() error { return l.Show(a, items) })
		}
		for _, it := range items {
			raw := wire.JSON(it)
			if name := l.Name(it); !bytes.Equal(last[name], raw) {
				last[name] = bytes.Clone(raw)
				if _, err := a.Out.Write(append(raw, '\n')); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// Redraw prints in one write, over the last screen where there is one.
func (a *Printer) Redraw(show func() error) error {
	out := a.Out
	var b bytes.Buffer
	a.Out = &b
	err := show()
	a.Out = out
	if err != nil {
		return err
	}
	if a.OutTTY {
		out.Write([]byte("\x1b[H\x1b[2J"))
	}
	_, err = out.Write(b.Bytes())
	return err
}
