// Package checkpoint is the contract between a job and its node: what a job
// says of itself, line by line, in SLUICE_PROGRESS, and what it is told in
// SLUICE_ORDERS. It is pure and has two ends, the shim that reads the one and
// writes the other, and the jobs of ours that do the opposite;
// PROTOCOL.md shows it to everybody else.
//
// A job says, one JSON object a line, each appended in a single write:
//
//	{"step":120,"steps":1000,"loss":0.43}
//	{"step":120,"checkpoint":true,"path":"step-120.bin","bytes":1048576,"sha256":"..."}
//
// The second says that the state after step 120 is complete below
// SLUICE_CHECKPOINT_DIR. It is acknowledged once the node has found it there
// in that length and with that digest, and has it on disk. With "part" and "parts" it is one
// process's share, and the step counts when all parts are acknowledged. A job that must
// leave is told, in this order,
//
//	{"order":"prepare","grace_ms":30000,"until_ms":1764590400000}
//	{"order":"acknowledged","step":120}    or    {"order":"refused","step":120,"why":"..."}
//	{"order":"release"}
//
// and gets its checkpoint signal with the first. A checkpoint that it tells of
// after that may have been under way before: with "answer" it says whether it had
// seen the order when it began to save. Before the release nothing
// but the deadline ends it; after it nothing that it has saved can be lost.
package checkpoint

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"unicode/utf8"
)

// MaxLine bounds one line, in bytes. Longer ones are passed over.
const MaxLine = 4 << 10

// MaxParts bounds the parts of one checkpoint.
const MaxParts = 1 << 16

// Line is one message of a job.
type Line struct {
	Step  int64
	Steps int64 // of the whole job; 0 = not told
	Loss  *float64
	// Checkpoint: what follows is complete.
	Checkpoint bool
	Path       string // below the checkpoint directory: a file, or a directory
	Bytes      int64  // of the file, or of all files below the directory; 0 = not told
	SHA256     string // lower-case hex; of a directory as DirectoryDigest says
	SaveMs     int64  // how long the save took, in milliseconds; 0 = not told
	// Answer: whether the job had seen the order to prepare when it began to
	// save; nil = not told.
	Answer *bool
	// Part numbers this report among the checkpoint's Parts, over the whole job and from 0. Parts is 1
	// for the whole job's checkpoint, and 0 if the job does not say.
	Part, Parts int
	// Finished says that the job's work is complete.
	Finished bool
}

// ParseLine reads one line. Jobs are foreign programs: whatever does not make
// sense is an error, and unknown keys are let pass, so that a job may log to
// the same file.
func ParseLine(line []byte) (Line, error) {
	if len(line) > MaxLine {
		return Line{}, fmt.Errorf("longer than %d bytes", MaxLine)
	}
	var raw struct {
		Step       *int64   `json:"step"`
		Steps      int64    `json:"steps"`
		Loss       *float64 `json:"loss"`
		Checkpoint bool     `json:"checkpoint"`
		Path       string   `json:"path"`
		Bytes      int64    `json:"bytes"`
		SHA256     string   `json:"sha256"`
		SaveMs     int64    `json:"save_ms"`
		Answer     *bool    `json:"answer"`
		Part       int      `json:"part"`
		Parts      int      `json:"parts"`
		Finished   bool     `json:"finished"`
	}
	if err := json.Unmarshal(bytes.TrimSpace(line), &raw); err != nil {
		return Line{}, err
	}
	l := Line{Steps: raw.Steps, Loss: raw.Loss, Checkpoint: raw.Checkpoint, Path: raw.Path, Bytes: raw.Bytes, SHA256: strings.ToLower(raw.SHA256), SaveMs: raw.SaveMs, Answer: raw.Answer,
		Part: raw.Part, Parts: raw.Parts, Finished: raw.Finished}
	switch {
	case raw.Step == nil:
		return Line{}, fmt.Errorf("no step")
	case *raw.Step < 0 || raw.Steps < 0 || raw.Bytes < 0 || raw.SaveMs < 0:
		return Line{}, fmt.Errorf("a number is negative")
	case !utf8.ValidString(raw.Path) || strings.ContainsRune(raw.Path, 0):
		return Line{}, fmt.Errorf("the path is no text")
	case l.SHA256 != "" && !isDigest(l.SHA256):
		return Line{}, fmt.Errorf("sha256 is not 64 hexadecimal digits")
	case l.SHA256 != "" && l.Path == "":
		return Line{}, fmt.Errorf("a digest without a path")
	case raw.Parts < 0 || raw.Parts > MaxParts:
		return Line{}, fmt.Errorf("parts is not between 1 and %d", MaxParts)
	case raw.Part < 0 || raw.Part >= max(raw.Parts, 1):
		return Line{}, fmt.Errorf("part %d is not one of %d parts, which count from 0", raw.Part, raw.Parts)
	case raw.SaveMs > math.MaxInt32:
		return Line{}, fmt.Errorf("a save of more than 24 days")
	}
	l.Step = *raw.Step
	return l, nil
}

func isDigest(s string) bool {
	return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == ""
}

// Encode gives the line as a job would write it, with its newline.
func (l Line) Encode() []byte {
	data, err := json.Marshal(struct {
		Step       int64    `json:"step"`
		Steps      int64    `json:"steps,omitempty"`
		Loss       *float64 `json:"loss,omitempty"`
		Checkpoint bool     `json:"checkpoint,omitempty"`
		Path       string   `json:"path,omitempty"`
		Bytes      int64    `json:"bytes,omitempty"`
		SHA256     string   `json:"sha256,omitempty"`
		SaveMs     int64    `json:"save_ms,omitempty"`
		Answer     *bool    `json:"answer,omitempty"`
		Part       int      `json:"part,omitempty"`
		Parts      int      `json:"parts,omitempty"`
		Finished   bool     `json:"finished,omitempty"`
	}{l.Step, l.Steps, l.Loss, l.Checkpoint, l.Path, l.Bytes, l.SHA256, l.SaveMs, l.Answer, l.Part, l.Parts, l.Finished})
	if err != nil { // a loss that is no number: the rest still counts
		l.Loss = nil
		return l.Encode()
	}
	return append(data, '\n')
}

// Proof is how well an acknowledged checkpoint is known to be whole.
type Proof string

const (
	ByDigest Proof = "digest" // every byte was read and compared
	BySize   Proof = "size"   // it is there in the length told
	ByWord   Proof = "word"   // the job named no path: its word is all there is
)

// Saved is an acknowledged checkpoint. Its file of that name in the epoch's
// directory, see MarkerName, is what makes the directory one to resume from.
type Saved struct {
	Step   int64  `json:"step"`
	Path   string `json:"path,omitempty"`
	Bytes  int64  `json:"bytes,omitempty"`
	SHA256 string `json:"sha256,omitempty"`
	Proof  Proof  `json:"proof"`
	AtMs   int64  `json:"at_ms"` // real clock, when it was acknowledged
	// SaveMs is how long the save took: from the order to prepare where there
	// was one, else as the job told; 0 = not known.
	SaveMs int64 `json:"save_ms,omitempty"`
	Share
	// Answer says that the job saved it in answer to the order to prepare.
	Answer bool `json:"answer,omitempty"`
	// Earlier are the checkpoints before it, the newest last. Only the marker has them.
	Earlier []Kept `json:"earlier,omitempty"`
}

// Progress is the sum of what a job has said.
type Progress struct {
	Step  int64    `json:"step"`
	Steps int64    `json:"steps,omitempty"`
	Loss  *float64 `json:"loss,omitempty"`
	AtMs  int64    `json:"at_ms"` // real clock, when the newest line was read
	Saved *Saved   `json:"saved,omitempty"`
	// Refused counts checkpoints that were told and not acknowledged; Why is
	// the newest refusal.
	Refused int    `json:"refused,omitempty"`
	Why     string `json:"why,omitempty"`
	// Answered: a checkpoint was acknowledged after the order to prepare.
	Answered bool `json:"answered,omitempty"`
	// Finished says that the job has reported its work as complete.
	Finished bool `json:"finished,omitempty"`
	// LostMs is, of a job that has ended, how much of its run time no
	// acknowledged checkpoint holds, in real milliseconds.
	LostMs int64 `json:"lost_ms,omitempty"`
}

// Clone copies what is changed in place.
func (p Progress) Clone() *Progress {
	if p.Saved != nil {
		s := *p.Saved
		p.Saved = &s
	}
	return &p
}

// Kinds of orders.
const (
	Prepare      = "prepare"
	Acknowledged = "acknowledged"
	Refused      = "refused"
	Release      = "release"
)

// Order is one message to a job.
type Order struct {
	Order   string `json:"order"`
	GraceMs int64  `json:"grace_ms,omitempty"` // of prepare: from now
	UntilMs int64  `json:"until_ms,omitempty"` // of prepare: real clock
	Step    int64  `json:"step,omitempty"`
	Why     string `json:"why,omitempty"`
}

// Encode gives the line with its newline.
func (o Order) Encode() []byte {
	data, _ := json.Marshal(o) // of strings and numbers: it cannot fail
	return append(data, '\n')
}

// MarkerName is the file in an epoch's checkpoint directory that holds what
// was last acknowledged of a node of the gang.
func MarkerName(nodeRank int) string { return fmt.Sprintf(".sluice-saved-%d.json", nodeRank) }

// IsMarker reports whether a file is a marker of any node.
func IsMarker(name string) bool {
	digits, ok := strings.CutPrefix(name, ".sluice-saved-")
	digits, ok2 := strings.CutSuffix(digits, ".json")
	return ok && ok2 && digits != "" && strings.Trim(digits, "0123456789") == ""
}
