package configtest

// FilledLater lists the policy defaults that the code using the key applies, rather than the reader or
// Set.Cluster. TestDefaultsFilledInLater in test/docs checks them.
var FilledLater = []string{"Target.tier", "Coin.block.hashesPerDifficulty", "Miner.api.transport", "Miner.api.format", "Tenant.isolation",
	"Feed.sources[].every", "Feed.gate.stale", "Tariff.demandCharge.peak"}
