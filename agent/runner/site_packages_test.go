package runner

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAnImagesOwnSitePackagesAreClosedToPip(t *testing.T) {
	image := oci.Image{Root: t.TempDir(), Config: oci.ImageConfig{Env: []string{"PATH=/opt/conda/bin/:/opt/venv/bin:/opt/shared/bin"}}}
	want := []string{"opt/conda/envs/ml/lib/python3.12/site-packages", "opt/conda/lib/python3.12/site-packages", "usr/lib64/python3/dist-packages"}
	const shared = "opt/shared/lib/python3.12/site-packages"
	for _, dir := range append([]string{"opt/venv/lib/python3.12/site-packages", "opt/venv/pyvenv.cfg", "usr/lib/python2/site-packages", shared}, want...) {
		expect.NoError(t, os.MkdirAll(filepath.Join(image.Root, dir), 0o755))
	}
	expect.NoError(t, os.Chmod(filepath.Join(image.Root, shared), 0o777))
	expect.NoError(t, os.Symlink("lib64", filepath.Join(image.Root, "usr/lib32")))
	owner := uint32(os.Geteuid())
	expect.Equal(t, "for another account", closedSitePackages(image, owner+1), want)
	expect.Equal(t, "the number for their owner", len(closedSitePackages(image, owner)), 0)
}
