package api

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
	"vcn/internal/yamltree"
)

// fieldRule is what reading knows of a field beyond its type, so that the first
// message already says what is right in the end: whoever is told to put a
// number in quotes does not want to be told next that it is wrong all the same.
type fieldRule struct {
	want    string             // of text: what is right
	shape   *lazyregexp.Regexp // of text: what would pass if it were put in quotes; nil: nothing
	numbers bool               // of text: a number is taken as it is written
	length  bool               // of text: it is a length of time
	rate    bool               // of sizes: they are bytes a second
	single  bool               // of lists: one text may stand for the list, as in "reach: none"
	line    bool               // of lists: they are the words of a command line
	most    int                // of lists and maps: more entries are refused before they are decoded; 0: entriesMax
	notZero string             // of sizes: what is right, where writing 0 would silently mean the default

	show func(string) string                       // what may be repeated of a wrong value; nil: Hide
	read func(string) (normal string, want string) // of text: what is kept of it, or what is right; nil: all of it
}

// lengthFields are the JSON names of texts that are lengths of time, in any type.
var lengthFields = strings.Fields(`for extend shorten deadline grace parkFor warn every hold lengthMin longest ahead weekly after
	holdMax parkMax freshImages idleAfter lapseAfter scheduleAfter extraFor patchWithin keepDeleted keep sessionFor groupsFor mailTimeout webhookTimeout`)

func ruleOf(t reflect.Type, name string) fieldRule {
	r := fieldRules[t][name]
	r.length, r.rate = slices.Contains(lengthFields, name), name == "rate" || strings.HasSuffix(name, "Rate")
	return r
}

// readLine drops the line break that YAML's > and | leave at the end of a text.
func readLine(text string) (normal, want string) { return strings.TrimRight(text, "\n"), "" }

func readPeriodTime(text string) (normal, want string) { return normalPeriodTime(text), "" }

// fieldRules are by type and JSON name.
var fieldRules = map[reflect.Type]map[string]fieldRule{
	reflect.TypeFor[ProjectSpec](): {
		"description": {numbers: true, read: readLine},
		"reach":       {want: wantReach, single: true},
		"reachFrom":   {want: wantReach, single: true},
	},
	reflect.TypeFor[Quota](): {
		"periods": {most: QuotaPeriodsMax},
	},
	reflect.TypeFor[QuotaPeriod](): {
		"from":  {read: readPeriodTime},
		"until": {read: readPeriodTime},
	},
	reflect.TypeFor[Spec](): {
		"title":     {read: readLine},
		"workers":   {most: WorkerGroupsMax},
		"users":     {most: AccountsMax},
		"each":      {most: AccountsMax},
		"volumes":   {most: VolumesMax},
		"shares":    {most: SharesMax},
		"name":      {want: wantName, shape: nameShape},
		"project":   {want: wantName, shape: nameShape},
		"os":        {want: wantOS, numbers: true, read: readOS},
		"rolls":     {want: wantRoll, shape: rollShape},
		"packages":  {want: wantPackage, shape: packageShape},
		"image":     {want: wantImage, shape: imageShape},
		"userData":  {want: wantUserData, show: showUserData, read: readUserData},
		"keepPaths": {want: wantKeepPath, single: true},
		"expose":    {want: wantPorts, numbers: true, read: newPorts},
		"reach":     {want: wantReach, single: true},
		"reachFrom": {want: wantReach, single: true},
	},
	reflect.TypeFor[Run](): {
		"command": {want: wantRunCommand, numbers: true, line: true},
		"user":    {want: "one of the cluster's accounts"},
		"dir":     {want: wantRunPath, numbers: true},
		"fetch":   {want: wantRunFetch, numbers: true, single: true},
		"upload":  {want: wantName, shape: nameShape},
	},
	reflect.TypeFor[VolumeMount](): {
		"name":  {want: wantName, shape: nameShape},
		"mount": {want: wantMount},
	},
	reflect.TypeFor[ShareMount](): {
		"name":  {want: WantPoolName},
		"mount": {want: wantShareMount},
	},
	reflect.TypeFor[VolumeRequest](): {
		"from":    {want: wantName, shape: nameShape},
		"name":    {want: wantName, shape: nameShape},
		"project": {want: wantName, shape: nameShape},
		"for":     {want: wantVolumeLife},
		"expires": {want: wantVolumeExpires},
	},
	reflect.TypeFor[VolumeChange](): {
		"for":     {want: wantVolumeLife},
		"expires": {want: wantVolumeExpires},
	},
	reflect.TypeFor[Slot](): {
		"start":  {want: wantStart},
		"latest": {want: wantTime},
		"end":    {want: wantTime},
		"for":    {want: wantDuration},
		"zone":   {want: wantZone},
		"repeat": {want: wantRepeat},
		"except": {want: wantExcept},
	},
	reflect.TypeFor[AtEnd](): {
		"action":    {want: wantAction},
		"grace":     {want: wantGrace},
		"parkFor":   {want: wantPark},
		"warn":      {want: wantWarn},
		"keepHomes": {want: wantName, shape: nameShape},
	},
	reflect.TypeFor[Notify](): {
		"webhook": {want: wantWebhook, show: showURL},
		"mail":    {want: wantMail},
	},
	reflect.TypeFor[OfferRequest](): {
		"lengthMin": {want: wantDuration},
		"latest":    {want: wantTime},
		"hold":      {want: wantHold},
		"shapes":    {most: OfferShapesMax},
	},
	reflect.TypeFor[Change](): {
		"name":       {want: wantName, shape: nameShape},
		"start":      {want: wantStart},
		"end":        {want: wantTime},
		"for":        {want: wantDuration},
		"zone":       {want: wantZone},
		"extend":     {want: wantDuration},
		"shorten":    {want: wantDuration},
		"workers":    {want: wantCounts},
		"remove":     {want: wantNode},
		"deadline":   {want: wantDeadline},
		"shapes":     {want: wantShapes, most: WorkerGroupsMax},
		"addGroups":  {most: WorkerGroupsMax},
		"addVolumes": {most: VolumesMax},
		"users":      {most: AccountsMax},
		"rolls":      {want: wantRoll, shape: rollShape},
		"packages":   {want: wantPackage, shape: packageShape},
		"keepPaths":  {want: wantKeepPath, single: true},
		"expose":     {want: wantPorts, numbers: true, read: newPorts},
		"reach":      {want: wantReach, single: true},
		"reachFrom":  {want: wantReach, single: true},
	},
	reflect.TypeFor[ParkRequest](): {
		"for": {want: wantPark},
	},
	reflect.TypeFor[PowerRequest](): {
		"action": {want: wantPower},
		"nodes":  {want: "a node's name, such as compute-1", shape: nameShape},
	},
	reflect.TypeFor[ReinstallRequest](): {
		"nodes":         {want: "a worker's name, such as compute-1", shape: nameShape},
		"deadline":      {want: wantDeadline},
		"allowDataLoss": {want: "the name of the cluster", shape: nameShape},
	},
	reflect.TypeFor[FeedRequest](): {
		"project": {want: wantName, shape: nameShape},
		"for":     {want: wantFeedLife},
	},
	reflect.TypeFor[Policy](): {
		"holdMax":   {want: wantHold},
		"parkMax":   {want: wantPark},
		"seriesMax": {notZero: fmt.Sprintf("1 to %d", PolicySeriesMax)},
	},
	reflect.TypeFor[NodeShape](): {
		"cpus":   {notZero: fmt.Sprintf("1 to %d", CPUsMax)},
		"memory": {notZero: fmt.Sprintf("%s to %s", MemoryMin, MemoryMax)},
		"disk":   {notZero: fmt.Sprintf("%s to %s", DiskMin, DiskMax)},
	},
	reflect.TypeFor[WorkerGroup](): {
		"name":      {want: wantGroup, shape: groupShape},
		"appliance": {want: wantName, shape: nameShape},
	},
	reflect.TypeFor[User](): {
		"name": {want: wantUser, shape: userShape},
		"keys": {want: wantKey, show: showKey, read: newKey},
	},
	reflect.TypeFor[CodeAccount](): {
		"name": {want: wantUser, shape: userShape},
	},
	reflect.TypeFor[Profile](): {
		"keys": {want: wantKey, show: showKey, read: newKey},
	},
	reflect.TypeFor[KeyRequest](): {
		"keys": {want: wantKey, show: showKey, read: newKey},
	},
	reflect.TypeFor[TokenRequest](): {
		"kind":    {want: wantTokenKind},
		"project": {want: wantName, shape: nameShape},
		"for":     {want: wantTokenLife},
	},
}

// wantText says what is right where text should be and something else is.
func (r fieldRule) wantText(plain string) string {
	if r.want == "" || r.shape != nil && r.shape.MatchString(plain) {
		return "text; put it in quotes"
	}
	return r.want
}

// wantMap says what is right where names with values should be.
func (r fieldRule) wantMap() string {
	if r.want == "" {
		return "names with values, such as {a: 1}"
	}
	return r.want
}

// shown is what may be repeated of a value of the wrong kind.
func (r fieldRule) shown(v any) string {
	show := r.show
	if show == nil {
		show = Hide
	}
	return show(plainText(v))
}

// wantList says what is right where a list should be and something else is. What
// is repeated of it stands in it, if that is all of it.
func wantList(shown, plain string) string {
	if shown == "" || shown == hidden || shown != plain {
		return "a list, in brackets: [...]"
	}
	return "a list: [" + plain + "]"
}

// takesForEmptyList reports whether a text in place of a list was meant as an empty one. Not so of lengths, where an
// empty list is the default.
func (r fieldRule) takesForEmptyList(text string) bool {
	return strings.EqualFold(text, "none") && !r.length
}

// wantNumber says what is right where a number should be and something else is.
func wantNumber(v any) string {
	if s, ok := v.(string); ok {
		if n, err := strconv.ParseInt(s, 10, 64); err == nil {
			return "a whole number, without quotes: " + strconv.FormatInt(n, 10)
		}
	}
	return "a whole number"
}

// isZero is true of a number or size that was written and is nothing.
func isZero(v any) bool {
	switch x := v.(type) {
	case yamltree.Scalar:
		n, isNumber := x.Value.(json.Number)
		i, err := n.Int64()
		return isNumber && err == nil && i == 0
	case string:
		q, err := ParseQuantity(x)
		return err == nil && q == 0
	}
	return false
}
