package nodecmd

import "github.com/sluice-project/sluice/cmd/sluice/clustercmd"

var nodeJoinCommand = clustercmd.NodeJoinCommand
