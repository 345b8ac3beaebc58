package cli

import (
	"slices"
	"testing"

	"vcn/test/spellings"
)

// spellingExceptions has the input whose old result was wrong or unsafe, or that two releases read differently.
// docs/reference/compatibility.md tells users of each.
var spellingExceptions = []spellings.Exception{
	{Releases: "0.4 0.5 0.6", Case: `^volume snapshot mine .*--every`, Difference: `^lost \?project=studio$`,
		Reason: "a first schedule deletes no snapshot, so the command does not list them"},
	{
		Releases:   "0.4",
		Case:       `^reserve .*"reach(From)?": \[\]`,
		Difference: `^new body\.reach(From)?\.0="none"$`,
		Reason:     "an empty list of rules left the cluster open",
	},
	{
		Releases:   "0.1 0.2 0.3 0.4 0.5",
		Case:       `^(reserve|when|run) .* --cpus=(9|010|1_0)( |$)`,
		Difference: `^lost body\.(spec\.)?workers\.0\.disk="4GiB"$`,
		Reason:     "the leader chooses the disk of a worker with many cores, and gives it at least that",
	},
	{
		Releases:   "0.2 0.3 0.4",
		Case:       `^host maintenance mine --cancel=true --dry-run=true$`,
		Difference: `^lost DELETE`,
		Reason:     "the dry run cancelled the maintenance",
	},
	{
		Releases:   "0.3",
		Case:       `change mine --(frontend-)?limits=(\w+=0)?$`,
		Difference: `^new body\.removeLimits|^lost body={}`,
		Reason:     "the command reported success, and left the rate limited",
	},
	{
		Releases:   "0.3",
		Case:       `--period=.* --memory=unlimited`,
		Difference: `^new body\.quota\.periods`,
		Reason:     "the period kept the usual limit",
	},
	{
		Releases:   "0.3",
		Case:       `--devices=iops=500 --devices=(cpus=2)?$`,
		Difference: `body\.quota\.devices`,
		Reason:     "the limit of the first flag was dropped without a word",
	},
	{
		Releases:   "0.3",
		Case:       `^project apply .* {"name":"mine"}$`,
		Difference: `^new body\.description`,
		Reason:     "the description was erased, while every other field that was left out stayed",
	},
	{
		Releases:   "0.3",
		Case:       `^profile set .*--account=$`,
		Difference: `^lost body\.account`,
		Reason:     "0.4 has documented that this resets the name; vcnctl warns",
	},
	{
		Releases:   "0.3",
		Case:       `^volume backup scheduled --every=2d$`,
		Difference: `body\.backups\.keep`,
		Reason:     "a new interval deleted all but seven copies",
	},
	{
		Releases:   "0.3",
		Case:       `^volume backup scheduled --keep=3$`,
		Difference: `^(lost|new) `,
		Reason:     "the number was ignored without a word",
	},
	{
		Releases:   "0.2 0.3",
		Case:       `^volume snapshot `,
		Difference: `body\.name="mine-20301001-(10|08)0000"`,
		Reason:     "names in local time repeat when clocks change, and differ between callers",
	},
	{
		Releases:   "0.3",
		Case:       `(?i)^user add .*(supervisor|where to write.*x17)`,
		Difference: `^lost .*person\.mail|is a namesake`,
		Reason:     "a personal link could go to somebody else's address",
	},
	{
		Releases:   "0.2 0.3",
		Case:       `(?i)^user add .*name\W+email\W+name`,
		Difference: `^new body\.accounts\.1`,
		Reason:     "the second person of a row was dropped",
	},
	{
		Releases:   "0.2 0.3",
		Case:       `^user add .*name *[,;\t] *[,;\t] *email`,
		Difference: `body\.accounts\..*name=`,
		Reason:     "the family name was dropped",
	},
	{
		Releases:   "0.2",
		Case:       `^user add `,
		Difference: `is a namesake`,
		Reason:     "namesakes were numbered, so a changed list could give one the other's home",
	},
	{
		Releases:   "0.2",
		Case:       `^user add .*(Total|Group B|SSH-ED25519 AAAAC3NZAC1)`,
		Difference: `body\.accounts\.\d\.name=|the key in a column`,
		Reason:     "totals, headings and damaged keys became accounts",
	},
	{
		Releases:   "0.2",
		Case:       `(?i)^user add .*SIS Login ID`,
		Difference: `body\.accounts\.\d\.name=`,
		Reason:     "the column of logins was overlooked",
	},
	{
		Releases:   "0.2",
		Case:       `^apply `,
		Difference: `^new body\.(start="asap"|zone=)`,
		Reason:     "apply ignored the start and the zone that it was given",
	},
	{
		Releases:   "0.1 0.2",
		Case:       `(--workers=|"count": )(500|999|1e3)`,
		Difference: `body\.(spec\.)?frontend\.`,
		Reason:     "the default frontend was too small for hundreds of workers",
	},
	{
		Releases:   "0.1",
		Case:       `[= ]010\b`,
		Difference: `=(8|10)$|^lost \?until`,
		Reason:     "a number with a leading zero was octal",
	},
	{
		Releases:   "0.1",
		Case:       `^roll\.yaml .*\bno\b`,
		Difference: `^lost .*="false"$`,
		Reason:     "the word no became the text false",
	},
}

// laterFields has what requests have gained without a change of their meaning.
var laterFields = []spellings.Exception{
	{
		Releases:   "0.2",
		Case:       `--(users|each)=`,
		Difference: `^new body\..*\.person\.`,
		Reason:     "a later field records whose account it is",
	},
	{
		Releases:   "0.1",
		Case:       `^policy set `,
		Difference: `^new body\.dataBytes="0"$`,
		Reason:     "a later field is sent back as the host has it",
	},
}

func TestFlagsAndFilesAreReadAsReleasesReadThem_NoRace(t *testing.T) {
	recordings := spellings.Load(t, "testdata/spellings")
	t.Run("recorded cases keep their meaning", func(t *testing.T) {
		spellings.Compare(t, spellingsProgram, recordings, slices.Concat(laterFields, spellingExceptions))
	})
	t.Run("new flags and fields can be recorded", func(t *testing.T) {
		spellings.CheckSamples(t, spellingsProgram, recordings)
	})
}
