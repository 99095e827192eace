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

// nobody is the uid and gid of a user without an account on this machine.
const nobody = "65534"

// account is a user's account on this machine.
type account struct {
	uid, gid, group string
	until           time.Time // The cached entry expires at this time.
}

// accountCache holds the accounts that were looked up, as a directory service can be slow.
var accountCache sync.Map

// accountOf looks up a user. An unknown user gets the account nobody.
func accountOf(name string) account {
	if known, ok := accountCache.Load(name); ok && time.Now().Before(known.(account).until) {
		return known.(account)
	}
	a := account{uid: nobody, gid: nobody, group: "nogroup"}
	u, err := user.Lookup(name)
	if err != nil {
		u = getent("passwd", name)
	}
	if u != nil {
		a = account{uid: u.Uid, gid: u.Gid, group: u.Gid}
		if g, err := user.LookupGroupId(u.Gid); err == nil {
			a.group = g.Name
		} else if g := getent("group", u.Gid); g != nil {
			a.group = g.Username
		}
	}
	a.until = time.Now().Add(10 * time.Second)
	accountCache.Store(name, a)
	return a
}

// userNames turns a list of user names or uids into names.
func userNames(list string) []string {
	names := splitCommas(list)
	for i, name := range names {
		if _, err := strconv.ParseUint(name, 10, 32); err != nil {
			continue
		}
		if u, err := user.LookupId(name); err == nil {
			names[i] = u.Username
		} else if u := getent("passwd", name); u != nil {
			names[i] = u.Username
		}
	}
	return names
}

// callerName returns the local name of the calling user.
func callerName() string {
	uid := strconv.Itoa(os.Getuid())
	if u, err := user.LookupId(uid); err == nil {
		return u.Username
	}
	if u := getent("passwd", uid); u != nil {
		return u.Username
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return ""
}

// getent queries the machine's directory services, which a program without the C library cannot reach
// itself. Many sites keep their users in LDAP.
func getent(database, key string) *user.User {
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
