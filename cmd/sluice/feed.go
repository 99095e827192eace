package main

import "github.com/spf13/cobra"

func feedVerb(a *app) *cobra.Command {
	return noun("feed", "Check how prices and other series are read", feedCheck(a))
}
