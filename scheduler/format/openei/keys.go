package openei

import (
	"cmp"
	"strings"
)

// canonicalKey returns the API's spelling of a key, without underscores.
func canonicalKey(key string) string {
	key = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(key)), "_", "")
	return cmp.Or(aliases[key], key)
}

// aliases maps the keys of the bulk download and of earlier versions of the API and REopt to today's.
var aliases = map[string]string{
	"id":                     "label",
	"urdbrate":               "urdbresponse",
	"ratename":               "name",
	"utilityname":            "utility",
	"effectivedate":          "startdate",
	"energyratestrux":        "energyratestructure",
	"energyratetiers":        "tiers",
	"energyweekdaysched":     "energyweekdayschedule",
	"energyweekendsched":     "energyweekendschedule",
	"energykeyvals":          "energyattrs",
	"demandratestrux":        "demandratestructure",
	"demandratetiers":        "tiers",
	"demandrateunits":        "demandrateunit",
	"demandweekdaysched":     "demandweekdayschedule",
	"demandweekendsched":     "demandweekendschedule",
	"demandkeyvals":          "demandattrs",
	"demandreactpwrcharge":   "demandreactivepowercharge",
	"flatdemandstrux":        "flatdemandstructure",
	"flatdemandtiers":        "tiers",
	"flatdemandunits":        "flatdemandunit",
	"coincidentratestrux":    "coincidentratestructure",
	"coincidentrateunits":    "coincidentrateunit",
	"coincidentsched":        "coincidentschedule",
	"coincidentrateschedule": "coincidentschedule",
	"fixedkeyvals":           "fixedattrs",
}

// descriptiveKeys say where a rate comes from and who may have it, or qualify an unsupported term.
var descriptiveKeys = strings.Fields(`
	name country uri type approved isdefault eiaid sector source sourceparent sourcereference revisions
	supersedes supercedes urdblabel urdbutilityname urdbratename energytoulabels demandtoulabels
	peakkwcapacitymin peakkwcapacitymax peakkwcapacityhistory demandunits demandmin demandmax demandhist
	mindemand maxdemand peakkwhusagemin peakkwhusagemax peakkwhusagehistory energymin energymax energyhist
	voltageminimum voltagemaximum voltagecategory servicemin servicemax phasewiring
	minchargeunits coincidentrateunit coincidentschedule`)

// proseKeys hold free text, which often states riders and discounts.
var proseKeys = strings.Fields("description basicinformationcomments energycomments demandcomments energyattrs demandattrs fixedattrs")

// unsupportedTerms describes the known keys for which a Tariff has no charge.
var unsupportedTerms = map[string]string{
	"mincharge":                 "a minimum bill",
	"minmonthlycharge":          "a minimum bill",
	"annualmincharge":           "a minimum bill",
	"coincidentratestructure":   "a charge on the draw at the grid's peak",
	"demandreactivepowercharge": "a charge on reactive power",
	"fixedchargeeaaddl":         "a fee for each further meter",
	"sell":                      "a price for exported energy",
	"dgrules":                   "a rule for exported energy",
	"usenetmetering":            "a rule for exported energy",
}
