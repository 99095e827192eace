package slurmtools

import (
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"sync"
	"time"
)

// nobody is the number of who has no account on this machine.
const nobody = "65534"

// account is a person's on this machine.
type account struct {
	uid, gid, group string
	until           time.Time // it is looked up again
}

// accounts are those that were looked up: a directory service may take its time for each.
var accounts sync.Map

// accountOf looks a person up; nobody is who has no account here.
func accountOf(name string) account {
	if known, ok := accounts.Load(name); ok && time.Now().Before(known.(account).until) {
		return known.(account)
	}
	a := account{uid: nobody, gid: nobody, group: "nogroup"}
	u, err := user.Lookup(name)
	if err != nil {
		u = directory("passwd", name)
	}
	if u != nil {
		a = account{uid: u.Uid, gid: u.Gid, group: u.Gid}
		if g, err := user.LookupGroupId(u.Gid); err == nil {
			a.group = g.Name
		} else if g := directory("group", u.Gid); g != nil {
			a.group = g.Username
		}
	}
	a.until = time.Now().Add(10 * time.Second)
	accounts.Store(name, a)
	return a
}

// userNames reads a list of people, each by name or by number.
func userNames(list string) []string {
	names := commas(list)
	for i, name := range names {
		if _, err := strconv.ParseUint(name, 10, 32); err != nil {
			continue
		}
		if u, err := user.LookupId(name); err == nil {
			names[i] = u.Username
		} else if u := directory("passwd", name); u != nil {
			names[i] = u.Username
		}
	}
	return names
}

// callerName is who calls, as this machine names them.
func callerName() string {
	uid := strconv.Itoa(os.Getuid())
	if u, err := user.LookupId(uid); err == nil {
		return u.Username
	}
	if u := directory("passwd", uid); u != nil {
		return u.Username
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return ""
}

// directory asks the machine's directory services, which a program without the C library
// does not know: sites have their people in LDAP.
func directory(database, key string) *user.User {
	if key == "" || strings.HasPrefix(key, "-") {
		return nil
	}
	out, err := exec.Command("getent", database, key).Output()
	if err != nil {
		return nil
	}
	f := strings.Split(strings.TrimSpace(string(out)), ":")
	if len(f) < 4 {
		return nil
	}
	return &user.User{Username: f[0], Uid: f[2], Gid: f[3]}
}
