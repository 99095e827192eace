package runner

import (
	"fmt"
	"os"
	"os/user"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// lookupGroups resolves names and numbers of groups. Root's group needs the policy's consent, whatever it is called.
func lookupGroups(names []string, root bool) (ids []uint32, err error) {
	for _, name := range names {
		number := name
		if group, err := user.LookupGroup(name); err == nil {
			number = group.Gid
		}
		id, err := strconv.ParseUint(number, 10, 32)
		if err != nil {
			return nil, workload.Errorf(workload.Invalid, "this node has no group %q", name).
				Hint("create it on the node, or correct users[].groups in the Tenant")
		}
		if id == 0 && !root {
			return nil, workload.Errorf(workload.Denied, "group %q is root's", name).Hint("remove it, or write root: true beside it in the Tenant")
		}
		ids = append(ids, uint32(id))
	}
	return ids, nil
}

// checkAgentHas refuses groups that a job under the agent's own account would not inherit.
func checkAgentHas(groups []uint32) error {
	own, _ := os.Getgroups() // Without the list, only the primary group counts.
	for _, id := range groups {
		if int(id) != os.Getegid() && !slices.Contains(own, int(id)) {
			return workload.Errorf(workload.Denied, "the job runs under the agent's account, which lacks the group %s", groupName(id)).
				Hint("start the agent with that group, or give the user another account in the Tenant")
		}
	}
	return nil
}

// missingGroupNotice returns a line for the log if only a group keeps an account from its device nodes. The driver's
// own error names neither node nor group.
func missingGroupNotice(account shim.Reach, nodes []string) string {
	if !account.Switch {
		return ""
	}
	for _, node := range nodes {
		info, err := os.Stat(node)
		if err != nil || info.Mode()&0o066 != 0o060 || ownerOf(info) == account.UID || slices.Contains(account.AllGroups(), int(groupOf(info))) {
			continue
		}
		return fmt.Sprintf("sluice: %s needs the group %s: list it in the Tenant's users[].groups, or open the node to all\n",
			node, groupName(groupOf(info)))
	}
	return ""
}

func groupName(id uint32) string {
	number := strconv.FormatUint(uint64(id), 10)
	if group, err := user.LookupGroupId(number); err == nil {
		return group.Name
	}
	return number
}
