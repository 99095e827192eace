package audit

import "github.com/sluice-project/sluice/scheduler/model/state"

// describeSetting names a changed setting or receiver of alerts. Their values are sealed, so it shows none.
func describeSetting(s *state.State, c state.SettingChanged) []Entry {
	kind, name := "setting", c.Name
	if receiver, is := c.Receiver(); is {
		kind, name = "receiver", receiver
	}
	if len(c.Sealed) == 0 {
		return newEntry("deleted", kind, name, "")
	}
	return newEntry("set", kind, name, "", Field{"digest", s.Settings[c.Name].Digest, c.Digest})
}
