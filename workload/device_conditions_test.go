package workload

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestEveryRuleIsComplete(t *testing.T) {
	wildcards := []string{AnyOutOfService, AnyFatalXid, AnyStop, PoolOutage, EarlierPoolOutage}
	for i, rule := range ConditionRules {
		if ruleIndex(rule.Code) != i || rule.Effect == "" || rule.Summary == "" {
			t.Errorf("%q: got %+v, want one row with an effect and a summary", rule.Code, rule)
		}
		for _, cause := range rule.Causes {
			if !slices.Contains(wildcards, cause) && RuleOf(cause).Code == "" {
				t.Errorf("%q: got the cause %q, want a code of the table", rule.Code, cause)
			}
		}
	}
}

func drawConditions(t *rapid.T) []DeviceCondition {
	codes := []string{"xid-79", "xid-62", "xid-119", "newer-code"}
	for _, rule := range ConditionRules[:len(ConditionRules)-1] {
		codes = append(codes, rule.Code)
	}
	var drawn []DeviceCondition
	for _, code := range rapid.SliceOfNDistinct(rapid.SampledFrom(codes), 1, 8, rapid.ID).Draw(t, "codes") {
		c := NewCondition(code, "it says "+code)
		if remedy := c.Rule().Remedy; remedy == RemedyWarn || remedy == RemedyReset || remedy == RemedyService {
			c.Health = rapid.SampledFrom([]Health{c.Health, InQuarantine, OnProbation}).Draw(t, "stage")
		}
		drawn = append(drawn, c)
	}
	return drawn
}

func TestNoCircleOfCausesHidesAllItsConditions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := Conditions(nil).With(drawConditions(t)...)
		for _, c := range list {
			chain := []string{c.Code}
			for cause, explained := list.CauseOf(c); explained; cause, explained = list.CauseOf(cause) {
				if slices.Contains(chain, cause.Code) {
					t.Fatalf("got the circle %q, want a condition that nothing explains", chain)
				}
				chain = append(chain, cause.Code)
			}
		}
	})
}

func TestTheOrderOfSourcesDoesNotMatter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		drawn := drawConditions(t)
		var one, other Device
		one.AddConditions(drawn...)
		for _, c := range rapid.Permutation(drawn).Draw(t, "order") {
			other.AddConditions(c)
		}
		if !one.Equal(&other) || len(one.Conditions) != len(drawn) {
			t.Fatalf("got %+v and %+v, want the same %d conditions", one, other, len(drawn))
		}
	})
}

func TestTheReleasedFieldsFollowFromTheList(t *testing.T) {
	stage := func(code string, health Health) DeviceCondition {
		return DeviceCondition{Code: code, Message: code, Health: health}
	}
	open := func(code string) DeviceCondition { return NewCondition(code, code) }
	for _, c := range []struct {
		list Conditions
		want Device
	}{
		{Conditions{open(FaultHotCore), open(FaultFanStopped)}, Device{Health: Healthy, Note: "a remark", Symptoms: SymptomHotCore | SymptomFanStopped}},
		{Conditions{open(FaultOverheated)}, Device{Health: InQuarantine, Code: "hot", Note: "overheated"}},
		{Conditions{open(FaultHardwareErrors)}, Device{Health: Degraded, Note: "hardware-errors"}},
		{Conditions{open(FaultPoolsNotSet), open(FaultBoard)}, Device{Health: Degraded, Code: "hash-board", Note: "hash-board; pools-not-set"}},
		{Conditions{open(FaultGone), stage("xid-79", InQuarantine)}, Device{Health: InQuarantine, Code: "xid-79", Note: "xid-79"}},
		{Conditions{stage("xid-62", OnProbation), open(FaultLow)}, Device{Health: OnProbation, Code: "miner-low", Note: "miner-low; xid-62"}},
	} {
		got := Device{Health: Healthy, Note: "a remark"}
		got.AddConditions(c.list...)
		if got.Conditions = nil; !got.Equal(&c.want) {
			t.Errorf("%v: got %+v, want %+v", c.list, got, c.want)
		}
	}
}

func TestAnOlderAgentsDeviceHasConditions(t *testing.T) {
	for _, c := range []struct {
		device Device
		want   Conditions
	}{
		{Device{Health: Healthy, Note: "a remark"}, nil},
		{Device{Health: InQuarantine, Code: "hot"}, Conditions{{Code: FaultOverheated, Health: InQuarantine}}},
		{Device{Health: Degraded, Code: "hot"}, Conditions{{Code: FaultHot, Health: Degraded}}},
		{Device{Health: Failing, Note: "silent"}, Conditions{{Code: FaultFailed, Message: "silent", Health: Failing}}},
		{Device{Health: Failing, Code: "mig", Partitioned: true}, Conditions{{Code: FaultPartitioned, Health: Failing}}},
		{Device{Health: OnProbation, Code: "xid-62"}, Conditions{{Code: "xid-62", Health: OnProbation}}},
		{Device{Health: OnProbation, Code: "miner-hung", Symptoms: SymptomFanStopped},
			Conditions{{Code: FaultHung, Health: Degraded}, {Code: FaultFanStopped, Health: Healthy}}},
	} {
		if got := c.device.OpenConditions(); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %+v, want %+v", c.device, got, c.want)
		}
	}
}

func TestAHealthyDeviceStoresNoList(t *testing.T) {
	d := Device{Health: Healthy}
	before, _ := json.Marshal(d)
	d.SetCondition(FaultHung, "no shares")
	d.ReplaceConditions(d.Conditions.Without(FaultHung))
	if after, _ := json.Marshal(d); string(after) != string(before) {
		t.Errorf("got %s, want %s", after, before)
	}
}

func TestEqualComparesEveryField(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Device]()) {
		var changed Device
		value := reflect.ValueOf(&changed).Elem().FieldByIndex(field.Index)
		for value.Kind() == reflect.Struct {
			value = value.Field(0)
		}
		switch {
		case value.CanInt():
			value.SetInt(1)
		case value.CanUint():
			value.SetUint(1)
		case value.Kind() == reflect.Bool:
			value.SetBool(true)
		case value.Kind() == reflect.String:
			value.SetString("x")
		default:
			value.Set(reflect.MakeSlice(value.Type(), 1, 1))
		}
		if changed.Equal(&Device{}) {
			t.Errorf("got equal devices that differ in %s, want Equal to compare it", field.Name)
		}
	}
}

func TestAConditionOnProbationIsOver(t *testing.T) {
	for c, want := range map[DeviceCondition]struct{ has, stops bool }{
		{Code: FaultHung, Health: Degraded}:    {true, true},
		{Code: FaultHung, Health: OnProbation}: {false, false},
		{Code: FaultLow, Health: Degraded}:     {true, false},
		{Code: FaultLow, Health: InQuarantine}: {true, true},
		{Code: FaultLost, Health: Failing}:     {false, true},
	} {
		if has := (Conditions{c}).Has(FaultHung, FaultLow); has != want.has || c.Stops() != want.stops {
			t.Errorf("%+v: got has %t and stops %t, want %+v", c, has, c.Stops(), want)
		}
	}
}

func TestOneConditionExplainsAnotherByItsRow(t *testing.T) {
	in := func(code string, health Health) DeviceCondition { return DeviceCondition{Code: code, Health: health} }
	for _, c := range []struct {
		effect, cause DeviceCondition
		want          bool
	}{
		{in(FaultLow, Degraded), in(FaultBoard, Degraded), true},
		{in(FaultBoard, Degraded), in(FaultLow, Degraded), false},
		{in(FaultLow, Degraded), in(FaultBoard, OnProbation), false},
		{in(FaultLow, OnProbation), in(FaultBoard, Degraded), false},
		{in(FaultLow, OnProbation), in(FaultBoard, OnProbation), true},
		{in("xid-62", OnProbation), in(FaultOverheated, InQuarantine), true},
		{in("xid-62", Degraded), in(FaultOverheated, InQuarantine), false},
		{in(FaultHung, Degraded), in(FaultDriver, Failing), true},
		{in(FaultHung, Degraded), in(FaultThermal, Degraded), false},
		{in(FaultResetNeeded, Failing), in("xid-79", InQuarantine), true},
		{in(FaultResetNeeded, Failing), in("xid-13", Degraded), false},
		{in(FaultResetNeeded, Failing), in(FaultDriver, Failing), false},
		{in(FaultErrors, Degraded), in(FaultAsleep, Degraded), true},
		{in(FaultErrors, Degraded), in(FaultContested, Degraded), false},
	} {
		if cause, got := (Conditions{c.effect, c.cause}).CauseOf(c.effect); got != c.want || (got && cause != c.cause) {
			t.Errorf("%+v beside %+v: got the cause %+v, want explained %t", c.effect, c.cause, cause, c.want)
		}
	}
}

func TestAConditionKeepsItsStart(t *testing.T) {
	const own, earlier, now Instant = 1, 2, 3
	list := Conditions{{Code: FaultHung, Since: own}, {Code: FaultLow}, {Code: FaultFan}}
	got := list.Dated(Conditions{{Code: FaultLow, Since: earlier}, {Code: FaultHung, Since: earlier}}, now)
	if want := (Conditions{{Code: FaultHung, Since: own}, {Code: FaultLow, Since: earlier}, {Code: FaultFan, Since: now}}); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if list[1].Since != 0 {
		t.Errorf("got the shared list %+v, want it unchanged", list)
	}
}

func TestPartitioningIsNoFault(t *testing.T) {
	for _, c := range []struct {
		codes  []string
		health Health
		code   string
	}{
		{[]string{FaultPartitioned}, Healthy, ""},
		{[]string{FaultPartitioned, FaultThermal}, Degraded, FaultThermal},
		{[]string{FaultMIG}, Failing, FaultMIG},
	} {
		var d Device
		for _, code := range c.codes {
			d.SetCondition(code, "")
		}
		if health, code := d.FaultSummary(); health != c.health || code != c.code {
			t.Errorf("%q: got %s %q, want %s %q", c.codes, health, code, c.health, c.code)
		}
	}
}

func TestOnlyAUsableGPUIsSlow(t *testing.T) {
	for codes, want := range map[[2]string]bool{{FaultThermal, FaultDrift}: true, {FaultThermal, FaultLost}: false, {FaultLow, FaultDrift}: false} {
		var d Device
		d.AddConditions(NewCondition(codes[0], ""), NewCondition(codes[1], ""))
		if got := d.Slow(); got != want {
			t.Errorf("%q: got %t, want %t", codes, got, want)
		}
	}
}

func TestASymptomEndsWithItsCondition(t *testing.T) {
	var d Device
	d.AddConditions(NewCondition(FaultHotCore, ""), NewCondition(FaultFanStopped, ""))
	d.ReplaceConditions(d.Conditions.Without(FaultHotCore))
	if d.Symptoms != SymptomFanStopped {
		t.Errorf("got the symptoms %v, want %v", d.Symptoms, SymptomFanStopped)
	}
}

func TestOnlyARemedyThatActsHasAWait(t *testing.T) {
	for remedy, want := range map[Remedy]bool{RemedyNone: false, RemedyIgnore: false, RemedyWarn: false, RemedyReset: true, RemedyRetry: true} {
		if got := remedy.Waits(); got != want {
			t.Errorf("%q: got %t, want %t", remedy, got, want)
		}
	}
}
