// Package netminer keeps the former names of parse, control and fleet until their callers have moved.
package netminer

import (
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

var Abilities = parse.Abilities

type Ability = parse.Ability

const Antminer = parse.Antminer

type Config = fleet.Config

var Curtail = control.Curtail
var Examine = parse.Examine
var Expected = fleet.Expected

type Family = parse.Family
type Found = fleet.Found

var FromEnvironment = control.FromEnvironment

type Identity = control.Identity
type Login = control.Login
type Logins = control.Logins
type Memory = control.Memory

var MemoryIn = control.MemoryIn

type Miner = control.Miner

var NewMiner = control.NewMiner

type Order = control.Order
type Outcome = control.Outcome

var ParseLogins = control.ParseLogins
var ParsePorts = control.ParsePorts

type Places = fleet.Places
type PoolSetting = control.PoolSetting
type Ports = control.Ports

var Release = control.Release

type Report = parse.Report
type Result = control.Result

var Scan = fleet.Scan
var Sleep = control.Sleep
var Start = fleet.Start

type Steer = control.Session

const Steered = fleet.ControlledDriver

var Targets = fleet.Targets

type Unused = parse.Unused

var Wake = control.Wake

type Watch = control.Watch
