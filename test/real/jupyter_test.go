//go:build real

package real

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"testing"
)

// A researcher reaches Jupyter in a job through job forward, with the token from the job's log.
func TestJupyter(t *testing.T) {
	onlyWithAll(t)
	if !inOwnNetwork(t, "clients") { // The manual's port is free there.
		return
	}
	c := startCluster(newHome(t, "clients"), 1, 1)
	c.write("notes.txt", "loss 0.43")
	id := c.run("sbatch", "--parsable", "--gpus=1", "--wrap", "jupyter server --no-browser --allow-root --port=8888")
	var token []string
	c.until("the log shows the token", func() (bool, string) {
		log, _, _ := c.try("sluice", "job", "logs", id)
		token = regexp.MustCompile(`token=(\w+)`).FindStringSubmatch(log)
		return token != nil, log
	})
	c.start("forward", "sluice", "job", "forward", id, "9999:8888")
	c.until("Jupyter serves a file", func() (bool, string) {
		response, err := http.Get("http://127.0.0.1:9999/files/notes.txt?token=" + token[1])
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		got, err := io.ReadAll(response.Body)
		return string(got) == "loss 0.43", fmt.Sprintf("got %q, %v, want the file's text", got, err)
	})
}
