package postgres

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/test/wait"
)

// pooler starts a PgBouncer before a server, which gives each transaction any session.
func pooler(t *testing.T, direct string) (address string) {
	t.Helper()
	const bin = "/usr/sbin/pgbouncer"
	if _, err := os.Stat(bin); err != nil {
		t.Skip("PgBouncer is not installed")
	}
	dir := strings.TrimPrefix(strings.Fields(direct)[0], "host=")
	ini := filepath.Join(dir, "pooler.ini")
	text := fmt.Sprintf("[databases]\npostgres = %s\n[pgbouncer]\nunix_socket_dir = %s\nlisten_port = 6432\nauth_type = any\npool_mode = transaction\nserver_round_robin = 1\nmin_pool_size = 3\n", direct, dir)
	if err := os.WriteFile(ini, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(bin, ini)
	cmd.SysProcAttr = account()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGKILL)
		_ = cmd.Wait()
	})
	address = direct + " port=6432"
	wait.Until(t, "the pooler answers", func() error {
		c, err := pgx.Connect(t.Context(), address)
		if err != nil {
			return err
		}
		return c.Close(t.Context())
	})
	return address
}

func TestOneCopyBehindAPooler(t *testing.T) {
	direct, _ := server(t)
	address, b := pooler(t, direct), kept(t)
	day, err := b.Day(t.Context(), 20261101)
	if err != nil {
		t.Fatal(err)
	}
	db, err := pgx.Connect(t.Context(), direct)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close(t.Context())
	must := func(sql string) {
		t.Helper()
		if _, err := db.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	rows := func(payments int) {
		t.Helper()
		var got string
		err := db.QueryRow(t.Context(), "SELECT concat_ws(' ', (SELECT count(*) FROM sluice.days), (SELECT count(*) FROM sluice.hours), (SELECT count(*) FROM sluice.jobs), (SELECT count(*) FROM sluice.payments))").Scan(&got)
		if want := fmt.Sprint(len(day.Days), len(day.Hours), len(day.Jobs), payments); err != nil || got != want {
			t.Fatalf("%s rows, %v, want %s", got, err, want)
		}
	}
	var servers [2]*Copier
	var errs [2]error
	var both sync.WaitGroup
	for i := range servers {
		if servers[i], err = New(Config{Address: address, Cluster: "c"}); err != nil {
			t.Fatal(err)
		}
		defer servers[i].Close()
		both.Go(func() {
			if _, errs[i] = servers[i].Open(t.Context()); errs[i] == nil {
				errs[i] = servers[i].Copy(t.Context(), day, false)
			}
		})
	}
	both.Wait()
	if errs[0] != nil {
		servers[0], servers[1], errs[0], errs[1] = servers[1], servers[0], errs[1], errs[0]
	}
	if errs[0] != nil || !errors.Is(errs[1], ErrLeaseHeld) {
		t.Fatal(errs)
	}
	rows(1)
	if _, err := db.Exec(t.Context(), "INSERT INTO sluice.days SELECT * FROM sluice.days"); err == nil {
		t.Fatal("the database takes a row twice")
	}

	// A server that has lost its lease writes no more.
	must("UPDATE sluice.copier SET until = now()")
	if fresh, err := servers[1].Open(t.Context()); !fresh || err != nil {
		t.Fatal(fresh, err)
	}
	if err := servers[0].Copy(t.Context(), books.Day{Date: day.Date}, false); !errors.Is(err, ErrLeaseHeld) {
		t.Fatal(err)
	}
	servers[1].Close()

	// A copy of an older release has no keys, and may have everything twice.
	must("DROP TABLE sluice.copier; DROP INDEX sluice.days_key, sluice.hours_key, sluice.jobs_key; ALTER TABLE sluice.payments DROP COLUMN nth")
	for _, table := range copies {
		must("INSERT INTO sluice." + table.name + " SELECT * FROM sluice." + table.name)
	}
	if fresh, err := servers[0].Open(t.Context()); !fresh || err != nil {
		t.Fatal(fresh, err)
	}
	rows(2)
	if err := servers[0].Copy(t.Context(), day, false); err != nil {
		t.Fatal(err)
	}
	rows(1)

	// Undone payments are deleted even if the rest of the day stays.
	day.Payments = nil
	if err := servers[0].Copy(t.Context(), day, true); err != nil {
		t.Fatal(err)
	}
	rows(0)
}
