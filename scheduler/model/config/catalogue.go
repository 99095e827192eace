package config

import (
	"github.com/sluice-project/sluice/examples"
)

// catalogueFiles are the shipped examples that describe miners.
var catalogueFiles = []string{"policy/miners.yaml", "miners/more.yaml"}

// Catalogue returns the Miner documents that ship with Sluice.
func Catalogue() ([]Document, error) {
	var miners []Document
	for _, file := range catalogueFiles {
		data, err := examples.Files.ReadFile(file)
		if err != nil {
			return nil, err
		}
		docs, err := Parse(file, data)
		if err != nil {
			return nil, err
		}
		miners = append(miners, docs...)
	}
	return miners, nil
}
