package preview

import "github.com/sluice-project/sluice/scheduler/model/config"

// NotActedOn lists the parts of a document that are stored and checked but that
// nothing in this version acts on, by key. People are told when they write
// them: a rule that is silently not kept is worse than one that is refused, and
// refusing would make them keep two copies of their policy.
func NotActedOn(d config.Document) []string {
	var keys []string
	note := func(is bool, key string) {
		if is {
			keys = append(keys, key)
		}
	}
	switch {
	case d.RoleBinding != nil:
		note(!d.RoleBinding.TakesEffect(), "the whole document (a site is for operators alone)")
	}
	return keys
}
