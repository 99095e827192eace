package training

import (
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload/legacy"
	"github.com/sluice-project/sluice/workload/pattern"
)

// VarTorchrunProcesses is the variable from which torchrun takes the default of --nproc-per-node.
const VarTorchrunProcesses = "PET_NPROC_PER_NODE"

// Torchrun describes one node of a launch by torchrun.
type Torchrun struct {
	Nodes, NodeRank, GPUs  int
	MasterAddr, MasterPort string
}

// singleNode matches a command line that keeps torchrun to its own node.
var singleNode = pattern.New(`--standalone|--nnodes[= ]1(:1)?( |$)`)

// launchers matches a command line that starts its own process for each GPU.
var launchers = pattern.New(`\b(torchrun|torch\.distributed\.(run|launch)|accelerate launch|deepspeed)\b`)

// singleMachine matches the options that keep accelerate and DeepSpeed to their own node.
var singleMachine = pattern.New(`--num[-_](machines|nodes)[= ]1( |$)`)

// ForOneNode reports whether a command tells its launcher to train on one node. On several nodes, such a
// command would start several trainings.
func ForOneNode(argv []string) bool {
	line := strings.Join(argv, " ")
	return launchers.MatchString(line) && (singleNode.MatchString(line) || singleMachine.MatchString(line))
}

// SetDefaults adds the variables from which torchrun takes the defaults of its flags, so that a bare
// "torchrun train.py" finds its nodes and GPUs. A variable that is already set stays.
func (t Torchrun) SetDefaults(env map[string]string, argv []string) {
	if legacy.PlainTorchrun.In(env[legacy.Variable]) {
		return
	}
	defaults := map[string]string{VarTorchrunProcesses: strconv.Itoa(t.GPUs), "PET_MASTER_PORT": t.MasterPort}
	if t.Nodes > 1 && !singleNode.MatchString(strings.Join(argv, " ")) {
		defaults["PET_NNODES"] = strconv.Itoa(t.Nodes)
		defaults["PET_NODE_RANK"] = strconv.Itoa(t.NodeRank)
		defaults["PET_MASTER_ADDR"] = t.MasterAddr
	}
	for name, value := range defaults { // They go into a map, so order does not matter.
		if _, set := env[name]; !set {
			env[name] = value
		}
	}
}
