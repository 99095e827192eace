package workload

// Defiance is that a device works, or may, though nothing of ours has it work and
// nothing of ours can make it stop. Power caps count what it draws and have the others
// make room for it. The zero value is a device that obeys.
type Defiance struct {
	Cause DefianceCause `json:"cause,omitempty"`
	// Watts is about what it draws at the board, and rather more than less; 0 where
	// nobody tells. It moves by steps, as each goes through the log.
	Watts int64 `json:"watts,omitempty"`
}

// DefianceCause is why a device cannot be made to stop.
type DefianceCause string

const (
	ReadOnly     DefianceCause = "read-only"     // its firmware takes no orders from us
	NoLogin      DefianceCause = "no-login"      // the agent was given none for it
	WrongLogin   DefianceCause = "login-refused" // the one it was given is wrong
	SleepRefused DefianceCause = "sleep-refused" // it was ordered to sleep and keeps working
	StillAwake   DefianceCause = "awake"         // it was working when it joined, and is being put to sleep
	NoAnswer     DefianceCause = "no-answer"     // it worked when it was last heard
	OthersWork   DefianceCause = "others-work"   // processes that are not ours use it
)

// DefianceCauses are all of them.
var DefianceCauses = []DefianceCause{ReadOnly, NoLogin, WrongLogin, SleepRefused, StillAwake, NoAnswer, OthersWork}

// Text says what is wrong, after the device's name.
func (c DefianceCause) Text() string {
	switch c {
	case "":
		return ""
	case ReadOnly:
		return "its firmware takes no orders from Sluice"
	case NoLogin:
		return "no login was given for it"
	case WrongLogin:
		return "it refuses the login"
	case SleepRefused:
		return "it was ordered to sleep and keeps working"
	case StillAwake:
		return "it was working when it joined, and is being put to sleep"
	case NoAnswer:
		return "it does not answer and may still be working"
	case OthersWork:
		return "processes that are not Sluice's use it"
	}
	return "it does not obey"
}

// Next says what a person may do about it.
func (c DefianceCause) Next() string {
	switch c {
	case ReadOnly, SleepRefused:
		return "stop it in its web interface, or switch it off"
	case NoLogin, WrongLogin:
		return "give its login in the file of --miner-logins and restart the node's agent, or switch it off"
	case StillAwake:
		return "wait a minute"
	case NoAnswer:
		return "check its network and power"
	case OthersWork:
		return "end those processes on its node"
	}
	return ""
}

// What a device draws at the board is reckoned by these where neither it nor a
// profile of its model tells: the supply of a usual rack miner, that of a large GPU, and
// what a sleeping miner's controller and fans take.
const (
	unknownASIC  = 3600
	unknownGPU   = 600
	unknownSleep = 50
)

// MostWatts is what a device of a kind may draw of which nothing is known.
func (k DeviceKind) MostWatts() int64 {
	if k == ASIC {
		return unknownASIC
	}
	return unknownGPU
}

// RestWatts is what a resting device of a kind draws of which nothing is known.
func (k DeviceKind) RestWatts() int64 { return unknownSleep }
