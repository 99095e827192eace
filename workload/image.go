package workload

import "fmt"

// ImageProgress is how far a node is with an image, in bytes as they travel.
type ImageProgress struct {
	Done  int64
	Total int64 // 0 until the registry has answered
}

func (p ImageProgress) String() string {
	switch {
	case p.Total == 0:
		return "asking the registry"
	case p.Done < p.Total:
		return fmt.Sprintf("pulling, %s of %s", FormatBytes(p.Done), FormatBytes(p.Total))
	}
	return "unpacking"
}

// ImagePull is a job's image on its way to one of the job's nodes.
type ImagePull struct {
	Node NodeID
	ImageProgress
}

// WaitsForImage is why a job has not begun that has its devices. The first pull is the
// one that is furthest behind.
func WaitsForImage(pulls []ImagePull) Reason {
	slowest, is := string(pulls[0].Node), FigWhichIs.Of(pulls[0].String())
	if len(pulls) == 1 {
		return Why(CodeImage, FigOn.Of(slowest), is)
	}
	return Why(CodeImage, FigNodes.Of(int64(len(pulls))), FigSlowest.Of(slowest), is)
}
