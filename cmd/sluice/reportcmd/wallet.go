package reportcmd

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
	"github.com/sluice-project/sluice/workload/payout"
)

// WalletCommand returns the command `sluice wallet`.
func WalletCommand(a *command.App) *cobra.Command {
	cmd := command.Noun("wallet", "Sign the wallets that pools pay to, with a key that no server has", walletKeygenCommand(a), walletSignCommand(a), walletVerifyCommand(a))
	cmd.Long = "Sign the wallets that pools pay to, with a key that no server has.\n\n" +
		"Once the Cluster document names a payout key, nodes mine only for wallets that\n" +
		"this key has signed, whatever a server says later. A node trusts the first key\n" +
		"that it gets, unless its agent has --payout-key. Keep the private key on a\n" +
		"separate machine. Export the policy with `sluice policy get -o yaml`, and pass\n" +
		"that file to `sluice wallet sign -f` on that machine."
	a.AddRemoteFlags(cmd)
	return cmd
}

func walletKeygenCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "keygen FILE",
		Short: "Create a payout key: write the private key to FILE, and print the public key",
		Args:  command.Arguments("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			private, public, err := payout.NewKey()
			if err != nil {
				return err
			}
			f, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if errors.Is(err, os.ErrExist) {
				return workload.Errorf(workload.Conflict, "%s already exists; overwriting it would destroy the key", args[0]).Hint("give another name")
			}
			if err != nil {
				return workload.Errorf(workload.Invalid, "%w", err)
			}
			_, err = f.Write(private)
			if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
				return errors.Join(err, os.Remove(args[0]))
			}
			fmt.Fprintln(a.Out, public)
			return nil
		},
	}
}

// walletSignFlags are the flags of `sluice wallet sign`, which name the policy files and the private key files.
type walletSignFlags struct {
	policy        policycmd.FileFlags
	key, oldKey   string
	oldKeyLost    bool
	withoutMiners bool // The signature does not cover the mining programs, as in older releases.
}

func walletSignCommand(a *command.App) *cobra.Command {
	var f walletSignFlags
	cmd := &cobra.Command{
		Use:   "sign --key FILE",
		Short: "Sign the wallets that pools pay to, and print the documents to apply",
		Long: "Sign the wallets that pools pay to, and print the documents to apply. Standard\n" +
			"error lists the signed payees: read it before you apply. A wallet needs a new\n" +
			"signature after a change of its address, of an endpoint or password of its\n" +
			"pools, or of a miner of its coin.\n\n" +
			"Without -f, the command reads the cluster's policy. To change the key, give\n" +
			"--old-key; the nodes then switch by themselves. If the old key is lost, give\n" +
			"--lost, and set the new key on each node with sluice agent --payout-key.",
		Example: "  sluice wallet sign --key payout.key > signed.yaml\n  sluice policy apply -f signed.yaml",
		Args:    command.OnlyFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			set, err := loadPolicySet(a, cmd, f.policy)
			if err != nil {
				return err
			}
			return signWallets(a, set, f)
		},
	}
	f.policy.Add(cmd)
	cmd.Flags().StringVar(&f.key, "key", "", "file with the private key")
	cmd.Flags().StringVar(&f.oldKey, "old-key", "", "file with the current private key")
	cmd.Flags().BoolVar(&f.oldKeyLost, "lost", false, "change the payout key without --old-key, because that key is lost")
	cmd.Flags().BoolVar(&f.withoutMiners, "without-miners", false, "leave the miners out of the signature, for a cluster with older servers or agents")
	return cmd
}

// loadPolicySet returns the policy in the given files, or else the policy in force.
func loadPolicySet(a *command.App, cmd *cobra.Command, files policycmd.FileFlags) (*config.Set, error) {
	var texts []policycmd.Source
	if len(files.Names) > 0 {
		var err error
		if texts, err = files.Read(a, cmd); err != nil {
			return nil, err
		}
	} else {
		all, err := fetchPolicySources(cmd.Context(), a)
		if err != nil {
			return nil, err
		}
		texts = all
	}
	var docs []config.Document
	for _, s := range texts {
		more, err := config.Parse(s.File, []byte(s.Text))
		if err != nil {
			return nil, err
		}
		docs = append(docs, more...)
	}
	return config.NewSet(docs...), nil
}

func fetchPolicySources(ctx context.Context, a *command.App) ([]policycmd.Source, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	m, err := c.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{})
	if err != nil {
		return nil, err
	}
	var out []policycmd.Source
	for _, p := range m.GetPolicies() {
		out = append(out, policycmd.Source{File: doctor.PolicyKey(p), Text: p.GetYaml()})
	}
	return out, nil
}

func readPrivateKey(flag, file string) (ed25519.PrivateKey, error) {
	if file == "" {
		return nil, cli.Usagef("%s FILE is missing", flag).Hint("sluice wallet keygen FILE makes a key")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, &cli.Exit{Code: cli.ExitUsage, Err: workload.Errorf(workload.Invalid, "%s: %w", flag, err)}
	}
	key, err := payout.ReadKey(text)
	if err != nil {
		return nil, &cli.Exit{Code: cli.ExitUsage, Err: workload.Errorf(workload.Invalid, "%s: %s: %w", flag, file, err).Hint("%s", workload.NextOf(err))}
	}
	return key, nil
}

func signWallets(a *command.App, set *config.Set, f walletSignFlags) error {
	key, err := readPrivateKey("--key", f.key)
	if err != nil {
		return err
	}
	var docs []config.Document
	cluster, err := clusterWithKey(set, key, f)
	if err != nil {
		return err
	}
	if _, there := set.Get(config.Key{Kind: config.KindCluster, Name: config.ClusterName}); cluster != nil && !there && len(f.policy.Names) > 0 {
		// A new Cluster document would replace all settings of the existing one.
		fmt.Fprintf(a.Err, "note: the files have no Cluster document; write into yours: payout: {key: %s}\n", cluster.Cluster.Payout.Key)
	} else if cluster != nil {
		docs = append(docs, *cluster)
	}
	public, paid := payout.Public(key), 0
	for d := range set.OfKind(config.KindWallet) {
		terms := set.PayoutTerms(d.Name)
		if len(terms.Endpoints) == 0 {
			continue // No pool pays to this wallet.
		}
		paid++
		var miners []workload.MineOrder
		if !f.withoutMiners {
			miners = set.MinersOf(d.Wallet)
		}
		w := *d.Wallet
		w.Miners = nil
		for _, m := range miners {
			w.Miners = append(w.Miners, payout.Miner(m))
		}
		if payout.Signed(public, terms) && slices.Equal(w.Miners, terms.Miners) {
			continue
		}
		terms.Miners = w.Miners
		w.Signature = payout.Sign(key, terms).Signature
		d.Wallet = &w
		docs = append(docs, d)
		fmt.Fprintf(a.Err, "signed: %s to %s (Wallet/%s), mined at %s\n", cli.Clean(string(w.Coin)), cli.Clean(w.Address), cli.Clean(d.Name), cli.Clean(strings.Join(terms.Endpoints, ", ")))
		for pool := range set.OfKind(config.KindPool) {
			if pool.HasPassword() && pool.Pool.Wallet == d.Name {
				fmt.Fprintf(a.Err, "  with the password of Pool/%s: %q\n", cli.Clean(pool.Name), pool.Pool.Password)
			}
		}
		for _, m := range miners {
			fmt.Fprintf(a.Err, "  by Miner/%s, sha256 %s: %q\n", m.Miner, cmp.Or(m.SHA256, "any"), m.Command)
		}
	}
	if paid == 0 {
		return workload.Errorf(workload.NotFound, "no pool pays to a wallet").Hint("pass the whole policy, from sluice policy get -o yaml: a signature covers a wallet and its pools")
	}
	if len(docs) == 0 {
		fmt.Fprintln(a.Err, "every wallet that is paid is signed already")
	}
	for i, d := range docs {
		if i > 0 {
			fmt.Fprintln(a.Out, "---")
		}
		fmt.Fprint(a.Out, string(config.Render(d)))
	}
	return nil
}

// clusterWithKey returns the Cluster document with a payout key added. It returns nil if the
// document already has that key.
func clusterWithKey(set *config.Set, key ed25519.PrivateKey, f walletSignFlags) (*config.Document, error) {
	d, there := set.Get(config.Key{Kind: config.KindCluster, Name: config.ClusterName})
	c := config.Cluster{}
	if there {
		c = *d.Cluster
	}
	next := config.Payout{Key: payout.Public(key)}
	switch {
	case c.Payout != nil && c.Payout.Key == next.Key:
		return nil, nil
	case c.Payout != nil && f.oldKey != "":
		old, err := readPrivateKey("--old-key", f.oldKey)
		if err != nil {
			return nil, err
		}
		if payout.Public(old) != c.Payout.Key {
			return nil, cli.Usagef("--old-key: %s holds %s, but the policy's payout key is %s", f.oldKey, payout.Public(old), c.Payout.Key)
		}
		next.Before = append([]config.PayoutKey{config.PayoutKey(payout.SignSuccessor(old, next.Key))}, c.Payout.Before...)
	case c.Payout != nil && !f.oldKeyLost:
		return nil, cli.Usagef("--key: %s holds %s, but the policy's payout key is %s", f.key, next.Key, c.Payout.Key).Hint("to change the key, give the old key with --old-key, or --lost if it is lost")
	}
	c.Payout = &next
	return &config.Document{Kind: config.KindCluster, Name: config.ClusterName, Cluster: &c}, nil
}

func walletVerifyCommand(a *command.App) *cobra.Command {
	var files policycmd.FileFlags
	var public string
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Show which wallets the payout key has signed",
		Long: "Show which of the pools' wallets the payout key has signed. The command reads the\n" +
			"policy in force, or the files of -f. --payout-key checks against that key instead\n" +
			"of the policy's.",
		Args: command.OnlyFiles,
		RunE: func(cmd *cobra.Command, _ []string) error {
			set, err := loadPolicySet(a, cmd, files)
			if err != nil {
				return err
			}
			if p := set.Cluster().Payout; public == "" && p != nil {
				public = p.Key
			}
			if public == "" {
				return workload.Errorf(workload.NotFound, "the policy names no payout key: the miners' wallets are not signed").Hint("sluice wallet sign --help")
			}
			if err := payout.CheckKey(public); err != nil {
				return &cli.Exit{Code: cli.ExitUsage, Err: err}
			}
			return verifyWallets(a, set, public)
		},
	}
	files.Add(cmd)
	cmd.Flags().StringVar(&public, "payout-key", "", "the public key to check against")
	return cmd
}

func verifyWallets(a *command.App, set *config.Set, publicKey string) error {
	unsigned := 0
	for d := range set.OfKind(config.KindWallet) {
		terms := set.PayoutTerms(d.Name)
		status := "signed"
		switch {
		case len(terms.Endpoints) == 0:
			status = "not paid"
		case !payout.Signed(publicKey, terms), len(terms.Miners) > 0 && len(set.UnsignedMiners(d.Wallet)) > 0:
			status = "NOT SIGNED"
			unsigned++
		}
		fmt.Fprintf(a.Out, "%-10s  %s  %s  Wallet/%s\n", status, cli.Clean(string(terms.Coin)), cli.Clean(terms.Address), cli.Clean(d.Name))
		for _, name := range set.UnsignedMiners(d.Wallet) {
			if len(terms.Endpoints) > 0 {
				fmt.Fprintf(a.Err, "note: the signature of Wallet/%s does not cover Miner/%s\n", cli.Clean(d.Name), name)
			}
		}
	}
	if unsigned > 0 {
		return &cli.Exit{Code: cli.ExitFailed, Err: workload.Errorf(workload.Invalid, "the payout key has not signed %s", display.Count(int64(unsigned), "wallet")).Hint("sluice wallet sign")}
	}
	return nil
}
