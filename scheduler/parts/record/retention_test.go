package record

import "testing"

func TestTheLastWholeBackupOutlastsThoseThatLackADataSet(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		s := r.service.newSchedule(r.plan)
		r.addSet("images")
		r.passAt(s, 0, false, "0h")
		r.passAt(s, 1, false, "0h 1h")
		r.addSet("texts")
		held := r.pieces
		r.pieces = nil
		r.passAt(s, 2, true, "1h 2h 2h-failed")
		r.passAt(s, 3, true, "1h 2h 2h-failed 3h 3h-failed")
		r.passAt(s, 4, true, "1h 3h 3h-failed 4h 4h-failed")
		r.pieces = held
		r.passAt(s, 4.5, false, "3h 3h-failed 4h")
	})
}

func TestABackupThatMayBeWholeStaysUntilItCanBeRead(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		r.addSet("images")
		r.plan.Keep = 3
		s := r.service.newSchedule(r.plan)
		r.passAt(s, 0, false, "0h")
		r.passAt(s, 1, false, "0h 1h")
		r.passAt(s, 2, false, "0h 1h 2h")
		r.plan.Keep = 1
		s = r.service.newSchedule(r.plan)
		r.unreadable = r.nameAt(2)
		r.passAt(s, 2.5, true, "0h 1h 2h") // It is another leader's backup, and gets no mark.
		r.addSet("texts")
		r.pieces = nil
		r.passAt(s, 3, true, "1h 2h 3h 3h-failed")
		r.unreadable = ""
		r.passAt(s, 3.5, true, "2h 3h 3h-failed")
	})
}

func TestAnOldBackupThatCannotBeRemovedIsReportedAndTriedAgain(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		r.plan.Keep = 1
		s := r.service.newSchedule(r.plan)
		r.passAt(s, 0, false, "0h")
		r.unremovable = r.nameAt(0)
		r.passAt(s, 1, true, "0h 1h")
		r.unremovable = ""
		r.passAt(s, 1.5, false, "1h")
	})
}
