//go:build real

package real

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

// useBucket moves the cluster's store to the bucket of startBucket.
func (c *installedCluster) useBucket() {
	c.server.types(fmt.Sprintf(`printf '%%s\n' SLUICE_STORE=%s %s %s %s >> /etc/sluice/server.env`, bucketAddress, bucketKey, bucketSecret, bucketTrust),
		"systemctl restart sluice-server")
	for _, node := range c.nodes {
		node.types("echo "+bucketTrust+" >> /etc/sluice/agent.env", "systemctl restart sluice-agent")
	}
	c.onLaptop("echo export " + bucketTrust + " >>.profile")
	c.server.await("root", "sluice node list", `(?s)n1 [^\n]*ready.*n2 [^\n]*ready`)
}

// destroy takes a node off the network, empties its disk, and fences it.
func (c *installedCluster) destroy(node *host) {
	node.types("ip link set eth0 down", "systemctl kill sluice-agent", "mv /var/lib/sluice/agent /var/lib/lost", "rm -rf /var/lib/lost")
	c.server.await("root", "sluice node list", node.name+" .*unknown")
	c.server.types("sluice node fence " + node.name + " --yes")
}

// uploadWithPython stores the laptop's folder raw under a name, as root on the server, and returns NAME@VERSION.
func (c *installedCluster) uploadWithPython(name string) string {
	c.server.run("cp", "-r", "laptop/home/member/raw", "s1/root/")
	return strings.TrimSpace(c.server.shell("root", `export `+bucketTrust+` PYTHONPATH=/srv SLUICE_URL=https://s1:7080
SLUICE_CACERT=/var/lib/sluice/server/ca/ca.pem SLUICE_TOKEN_FILE=/var/lib/sluice/server/admin-token /srv/python/bin/python -c '
import sluice
client = sluice.Client()
client.upload_data("spare", "raw")
client.delete_data("spare")
assert "spare" not in [entry["name"] for entry in client.list_data()]
print(client.upload_data("`+name+`", "raw"))'`))
}

// countPieces asks SeaweedFS itself for the number of a set's objects below a directory.
func countPieces(t *testing.T, dir, set string) (count int) {
	request, err := http.NewRequest(http.MethodGet, "http://"+switchAddress+":8888"+dir+"/", nil)
	check(t, err)
	request.Header.Set("Accept", "application/json")
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound { // SeaweedFS removes empty directories.
		return 0
	}
	var list struct {
		Entries []struct {
			FullPath string
			Mode     fs.FileMode
		}
	}
	check(t, json.NewDecoder(response.Body).Decode(&list))
	for _, entry := range list.Entries {
		if entry.Mode.IsDir() {
			count += countPieces(t, entry.FullPath, set)
		} else if strings.HasSuffix(dir, "/set-"+set) {
			count++
		}
	}
	return count
}

// A laptop uploads a set, and runs three steps with PyTorch: first with the default store, and then with a bucket,
// in which the training outlives its node.
func TestAPipelineOutlivesItsNode(t *testing.T) {
	torch := filepath.Dir(environment(t, "torch"))
	environment(t, "s3")
	if !onOwnMachine(t, "busybox-static", "crun", "iproute2", "openssh-client", "openssh-server") {
		return
	}
	h := newHome(t, "s3")
	c := bootCluster(h, torch)
	c.install()
	c.startMining()
	h.run("cp", "-rL", checkout(t, "proto/python/src/sluice"), "/srv/sluice")
	c.onLaptop(`echo 'export PATH=/srv/python/bin:$PATH' >>.profile
mkdir -p steps raw/rows calm; cp -r /srv/sluice steps; for n in $(seq 50); do seq $n $((n+7)) >raw/rows/$n; done`)
	c.laptop.writeFile("member", "steps/pipeline.py", read(t, "testdata/pipeline.py"))
	c.onLaptop("cd calm; ln -s ../raw raw; ln -s . prepare; ln -s . train; SLUICE_INPUTS=. python ../steps/pipeline.py prepare train evaluate")
	const run = "cd ~/steps; sluice run --bid '2 USD/GPU-h' --attempts 1 --grace 10m "
	submit := func(trainFlags string) {
		c.onLaptop(run + "-d --name prepare --data raw -- python pipeline.py prepare\n" +
			run + "-d --name train --after prepare " + trainFlags + " -- python pipeline.py train\n" +
			run + "-d --name evaluate --after train -- python pipeline.py evaluate")
	}
	upload := func(name string) {
		_, version, _ := strings.Cut(c.uploadWithPython(name), "@")
		c.onLaptop("sluice data upload raw raw", "raw@"+version+" is stored")
	}
	awaitJob := func(job, pattern string) { c.laptop.await("member", "sluice job show "+job, pattern) }
	awaitLog := func(pattern string) {
		c.laptop.await("member", "sluice job logs train 2>&1 || true; sluice job show train", pattern)
	}
	const compare = `rm -rf got; sluice job cp train: got; sluice job cp evaluate:score got; for f in early.pt model.pt score; do cmp calm/$f got/$f; done`

	upload("ann")
	submit("")
	awaitJob("evaluate", "SUCCEEDED|FAILED|CANCELLED")
	c.onLaptop(compare)
	const tryToWrite = `--data ann:./data -- sh -c 'read n <data/rows/8; echo own >data/rows/8; read m <$SLUICE_INPUTS/ann/rows/8; echo $n $m'`
	c.onLaptop(run+tryToWrite, "8 own")
	c.onLaptop(run+"--image "+c.importImage()+" "+tryToWrite, "8 own")
	t.Log("the default store has passed")

	weed := startBucket(h)
	c.useBucket()
	upload("bob")
	c.laptop.await("member", "sluice data list", `(?s)ann [^\n]*newest +servers.*raw [^\n]*newest +bucket`)
	pieces := func(set string) int { return countPieces(t, "/buckets/backups", set) }
	stored := pieces("bob")
	c.server.types("sluice data delete bob --yes", "echo '{kind: Tenant, name: gone}' | sluice policy apply --yes -f -",
		bucketTrust+" sluice data upload theirs /srv/sluice --tenant gone")
	if pieces("theirs") == 0 {
		t.Error("got no piece of the tenant's set, want some")
	}
	c.server.types("sluice tenant remove gone --yes --reason left")
	c.server.types("sluice node drain n2 --reason later --yes")
	submit("--env HALT=1")
	awaitLog("waits at step 10")
	c.onLaptop("sluice job requeue --hold train")
	awaitJob("train", "the folder of attempt 1 is in the store")
	c.onLaptop("sluice job release train")
	awaitLog("waits at step 25")
	awaitJob("train", "step 11 of attempt 2 is in the store")
	c.server.types("sluice node resume n2")
	c.destroy(c.nodes[0])
	awaitLog("begins at step 11 on n2")
	awaitJob("evaluate", "the folder of attempt 1 is in the store")

	h.until("the removed tenant's set has left the bucket", func() (bool, string) {
		left := pieces("theirs")
		return left == 0, fmt.Sprint(left, " pieces")
	})
	if got := pieces("bob"); got != stored {
		t.Errorf("got %d pieces of the deleted set, want all %d, as a backup may list it", got, stored)
	}
	if got := pieces("raw"); got != stored || stored == 0 {
		t.Errorf("got %d pieces of a set with the same files, want %d and more than 0", got, stored)
	}

	// Only the bucket has the results now.
	c.destroy(c.nodes[1])
	c.onLaptop(compare)
	c.onLaptop("sluice data save model train:model.pt; sluice data download model model; cmp calm/model.pt model/model.pt")
	c.onLaptop("sluice job cp --checkpoint train: saved", "verified")
	t.Log(c.laptop.shell("member", "sluice job show train; sluice data list 2>&1; sluice data upload raw raw"))
	check(t, weed.Process.Kill())
	c.server.await("root", "sluice incident list", "data-store")
}
