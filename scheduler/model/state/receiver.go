package state

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Each receiver of alerts is a Setting of its own, so that an edit of one never conflicts with an edit of another.
const receiverPrefix = "receiver-"

const (
	// MaxReceivers bounds the receivers in the settings, as each open alert records what each of them was told.
	MaxReceivers = 20
	// MaxReceiverName leaves room for the prefix within a valid name.
	MaxReceiverName = 50
)

// ReceiverSetting returns the name of the setting that holds a receiver.
func ReceiverSetting(name string) string { return receiverPrefix + name }

// Receiver returns the name of the receiver that the command changes. It reports false for another setting.
func (c SettingChanged) Receiver() (string, bool) { return strings.CutPrefix(c.Name, receiverPrefix) }

// Receivers returns the sorted names of the receivers in the settings.
func (s *State) Receivers() (names []string) {
	for setting := range s.Settings { // The names are sorted below.
		if name, is := strings.CutPrefix(setting, receiverPrefix); is {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// checkReceiver refuses a change of a receiver that would overwrite somebody else's, or exceed the limit.
func (s *State) checkReceiver(c SettingChanged) *workload.Error {
	name, isReceiver := c.Receiver()
	kept, exists := s.Settings[c.Name]
	switch {
	case !isReceiver:
		return nil
	case !exists && (c.Over != 0 || len(c.Sealed) == 0):
		return workload.Errorf(workload.NotFound, "there is no receiver %s", name).Hint("somebody may have removed it: sluice receiver list")
	case exists && c.Over == 0:
		return workload.Errorf(workload.Conflict, "a receiver named %s exists already", name).
			Hint("choose another name, or edit that receiver by giving its version")
	case kept.Index != c.Over:
		return workload.Errorf(workload.Conflict, "somebody has changed the receiver %s meanwhile", name).
			Hint("read the receiver again, and repeat your change")
	case !exists && len(s.Receivers()) >= MaxReceivers:
		return workload.Errorf(workload.Conflict, "the cluster has %d receivers already, which is the limit", MaxReceivers).
			Hint("remove one, or send to a group or a mailing list")
	}
	return nil
}
