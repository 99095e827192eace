package wire

import (
	"strconv"
	"time"

	"google.golang.org/grpc/metadata"
)

// AgeHeader marks an answer from an old state, in gRPC and in HTTP. Its value is the state's age
// in seconds. A current answer has no such header.
const AgeHeader = "sluice-state-age"

// AgeToHeader returns the header of an answer from an old state.
func AgeToHeader(age time.Duration) metadata.MD {
	return metadata.Pairs(AgeHeader, strconv.FormatInt(int64(age.Round(time.Second)/time.Second), 10))
}

// AgeFromHeader returns the age of an answer's state, or 0 if the answer is current.
func AgeFromHeader(header metadata.MD) time.Duration {
	values := header.Get(AgeHeader)
	if len(values) == 0 {
		return 0
	}
	seconds, err := strconv.ParseUint(values[0], 10, 32)
	if err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}
