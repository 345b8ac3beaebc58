package fsm

import (
	"encoding/binary"
	jsonv1 "encoding/json"
	"encoding/json/v2"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"vcn/fsm/model"
)

// jsonOptions: as encoding/json has it, without fields that are zero. Every voter
// reads every entry, and most of a new reservation is not set yet. The library
// reads two to three times as fast as encoding/json.
var jsonOptions = json.JoinOptions(jsonv1.DefaultOptionsV1(), json.OmitZeroStructFields(true))

// Type is a command's number. Numbers are append-only: never reused, never
// reordered; a golden file pins them. An unknown number stops the process.
type Type uint16

// The commands. Each has one file of its own with its apply and its errors.
const (
	TypeClusterInit   Type = 1
	TypeHostRegister  Type = 2
	TypeHostStatusSet Type = 3
	TypeHostReport    Type = 4
	TypeTokenCreate   Type = 5
	TypeTokenRevoke   Type = 6
	// 7 was ReservationCreate, in entries of format 1.
	TypeReservationRelease  Type = 8
	TypeReservationFail     Type = 9
	TypeClockAdvance        Type = 10
	TypeImageWant           Type = 11
	TypeImageAssign         Type = 12
	TypeRollsRegister       Type = 13
	TypeFormed              Type = 14
	TypeReservationBook     Type = 15
	TypeReservationBind     Type = 16
	TypeReservationReseat   Type = 17
	TypeReservationClaim    Type = 18
	TypeReservationChange   Type = 19
	TypeReservationPark     Type = 20
	TypeReservationResume   Type = 21
	TypeHoldPlace           Type = 22
	TypeHoldRelease         Type = 23
	TypePolicySet           Type = 24
	TypeNotifyDone          Type = 25
	TypeNodePower           Type = 26
	TypeNodeReinstall       Type = 27
	TypeVolumeCreate        Type = 28
	TypeVolumeChange        Type = 29
	TypeVolumeDelete        Type = 30
	TypeCodesChange         Type = 31
	TypeRollAdd             Type = 32
	TypeRollRemove          Type = 33
	TypeNodesMove           Type = 34
	TypeHostCordon          Type = 35
	TypeHostForget          Type = 36
	TypeMaintenanceSet      Type = 37
	TypeMaintenanceEnd      Type = 38
	TypeHostDrain           Type = 39
	TypeFormatRaise         Type = 40
	TypeGroupFounded        Type = 42
	TypeRemovalsAllow       Type = 43
	TypeImageRetire         Type = 44
	TypePoolsChange         Type = 45
	TypeHostCopyRefused     Type = 46
	TypeProjectSet          Type = 47
	TypeSessionBegin        Type = 48
	TypeSessionEnd          Type = 49
	TypeProfileSet          Type = 50
	TypeInvitationSet       Type = 51
	TypeInvitationAccept    Type = 52
	TypeProjectRemove       Type = 53
	TypeProjectDefaultSet   Type = 54
	TypeSnapshotKeySet      Type = 55
	TypeMemberSet           Type = 56
	TypeAccountsFollow      Type = 57
	TypeHostPinSet          Type = 58
	TypeRotationStep        Type = 59
	TypeLinksChange         Type = 60
	TypeLinkUsed            Type = 61
	TypeLinkMailed          Type = 62
	TypeAccountKeysSet      Type = 63
	TypeImageImport         Type = 64
	TypeImageRemove         Type = 65
	TypeDiskMove            Type = 66
	TypeTransferCancel      Type = 67
	TypeVolumeBackup        Type = 68
	TypeVolumeSchedule      Type = 69
	TypeWorkersFollow       Type = 70
	TypeIdleStep            Type = 71
	TypeReservationKeep     Type = 72
	TypeRefusalNote         Type = 73
	TypeVolumeUndelete      Type = 74
	TypeVolumeAdopt         Type = 75
	TypeVolumeDiscard       Type = 76
	TypeBackupsNote         Type = 77
	TypeHostCheckNote       Type = 78
	TypeNetworkFaultNote    Type = 79
	TypeCourseAccessSet     Type = 80
	TypeOpeningEnd          Type = 81
	TypePriceSet            Type = 85
	TypeRecoveryNote        Type = 86
	TypeRecoveryAllow       Type = 87
	TypeRecoveryMerge       Type = 88
	TypeRecoveryEnd         Type = 89
	TypeOutageNote          Type = 91
	TypeAccessRevoke        Type = 93
	TypeRebootsPlan         Type = 94
	TypeRebootStep          Type = 95
	TypeRebootStopNodes     Type = 96
	TypeRebootsCancel       Type = 97
	TypeShutdownSet         Type = 100
	TypeShutdownEnd         Type = 101
	TypeHostShutdownNote    Type = 104
	TypePoolsRetire         Type = 108
	TypePoolGatewaySet      Type = 109
	TypeRunEnd              Type = 110
	TypeHostPeerSet         Type = 111
	TypeHomeSet             Type = 112
	TypePersonRemove        Type = 118
	TypePersonAdmit         Type = 119
	TypeFenceConfirm        Type = 124
	TypeRoomBorrow          Type = 125
	TypeRoomReturn          Type = 126
	TypeDataReprieve        Type = 127
	TypeFrontendRebuild     Type = 129
	TypeVolumeRefill        Type = 130
	TypeLossNote            Type = 131
	TypeVolumeInherit       Type = 133
	TypeRepositoryCheckAsk  Type = 136
	TypeRepositoryCheckNote Type = 137
	TypeImageDamageNote     Type = 138
	TypeImageKeep           Type = 139
	TypeWorkersProlong      Type = 142
	TypeImageUpdatesNote    Type = 144
	TypeInventoryAsk        Type = 145
	TypeImageCheck          Type = 147
	TypePatchStep           Type = 148
	TypePatchMove           Type = 149
	TypeResizeCancel        Type = 152
	TypeTokensWarn          Type = 153
	TypeSessionsUse         Type = 163
	TypeJobsNote            Type = 166
	TypeBackupsExpire       Type = 172
	TypeGoneVolumesForget   Type = 173
	TypePruneAsk            Type = 174
	TypePruneDone           Type = 175
	TypeTransferTimeout     Type = 176
	TypeHandOver            Type = 180
	TypeCoOwnersChange      Type = 181
	TypeJobUseNote          Type = 190
	TypePeopleEdit          Type = 191
)

// Command is the data of one log entry. apply reads and writes t only; when it returns an error, nothing it wrote remains.
type Command interface {
	apply(t *tx) error
}

// kind is what the registry knows of a type.
type kind struct {
	name   string
	decode func(body []byte) (Command, error)
}

var (
	registry = map[Type]kind{}
	numbers  = map[reflect.Type]Type{}
)

// typeOf returns the number of a command, or 0 if it is not registered.
func typeOf(cmd Command) Type { return numbers[reflect.Indirect(reflect.ValueOf(cmd)).Type()] }

// register is called once per command, from the command's own file. It returns
// a value only so that it can stand in a package-level var.
func register[C Command](n Type) bool {
	name := reflect.TypeFor[C]().Name()
	if k, dup := registry[n]; dup {
		panic(fmt.Sprintf("fsm: type %d is registered twice: %s and %s", n, k.name, name))
	}
	numbers[reflect.TypeFor[C]()] = n
	registry[n] = kind{name: name, decode: func(body []byte) (Command, error) {
		var c C
		if err := json.Unmarshal(body, &c, jsonOptions); err != nil {
			return nil, err
		}
		return c, nil
	}}
	return true
}

// types returns all registered numbers in order.
func types() []Type { return slices.Sorted(maps.Keys(registry)) }

// A log entry is a header and a JSON body:
//
//	byte 0      format
//	bytes 1-2   type, big endian
//	bytes 3-10  the leader's time: Unix nanoseconds, big endian
//	bytes 11-   body
//
// The format is also the rules that the entry is applied by. After an upgrade each
// host replays the log from a snapshot of its own, so what an entry once did it must
// always do. Who changes that raises entryFormat and adds a Rule;
// TestEntriesDoWhatTheyDid pins it. A leader writes the format that all hosts
// read (see FormatRaise). A host that was off meanwhile and still has an older vcnd stops
// at such an entry, and goes on when it is upgraded.
const (
	entryFormat      = formatSeventhRelease
	entryFormatMin   = FormatFirstRelease
	entryHeaderBytes = 11
)

// Encode makes the log entry of cmd in the newest format, stamped with the leader's time. The
// error is ErrInvalid for an unregistered type or a time outside 1970-2262, and ErrTooLarge.
func Encode(cmd Command, now time.Time) ([]byte, error) { return EncodeAs(cmd, now, FormatReads) }

// EncodeAs is Encode for hosts that read formats up to the given one. The error is ErrFormat if they could not follow
// the command, or if the format is older than FormatPrevious.
func EncodeAs(cmd Command, now time.Time, format byte) ([]byte, error) {
	if format < FormatPrevious {
		return nil, fmt.Errorf("this program does not write log format %d: %w", format, ErrFormat)
	}
	k, ok := registry[typeOf(cmd)]
	if !ok {
		return nil, fmt.Errorf("encode command: %w", invalid("%T is not registered", cmd))
	}
	if y := now.UTC().Year(); y < 1970 || y > 2261 {
		return nil, fmt.Errorf("encode %s: %w", k.name, invalid("time %s", now))
	}
	if c, ok := cmd.(repeater); ok {
		cmd = c.withAccountsOnce()
	}
	body, err := json.Marshal(cmd, jsonOptions)
	if err == nil && format != entryFormat {
		body, err = fit(cmd, body)
	}
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", k.name, err)
	}
	if n := entryHeaderBytes + len(body); n > model.CommandBytesMax {
		return nil, fmt.Errorf("encode %s: %w: %d bytes, at most %d", k.name, ErrTooLarge, n, model.CommandBytesMax)
	}
	b := make([]byte, 0, entryHeaderBytes+len(body))
	b = append(b, format)
	b = binary.BigEndian.AppendUint16(b, uint16(typeOf(cmd)))
	b = binary.BigEndian.AppendUint64(b, uint64(now.UnixNano()))
	return append(b, body...), nil
}

// decode is the inverse. Every error it returns stops the process: a peer that
// skipped an entry would no longer be a replica.
func decode(b []byte) (Command, time.Time, error) {
	if len(b) < entryHeaderBytes {
		return nil, time.Time{}, fmt.Errorf("entry of %d bytes is shorter than its header", len(b))
	}
	if b[0] < entryFormatMin || b[0] > FormatReads {
		return nil, time.Time{}, fmt.Errorf("entry has format %d, this program knows %d to %d: %s", b[0], entryFormatMin, FormatReads, remedy(b[0]))
	}
	n := Type(binary.BigEndian.Uint16(b[1:3]))
	stamp := time.Unix(0, int64(binary.BigEndian.Uint64(b[3:11]))).UTC()
	k, ok := registry[n]
	if !ok {
		return nil, stamp, fmt.Errorf("entry has command type %d, unknown to this program: a newer vcnd wrote it; upgrade this host", n)
	}
	c, err := k.decode(b[entryHeaderBytes:])
	if err != nil {
		return nil, stamp, fmt.Errorf("entry of type %d (%s) is malformed: %w", n, k.name, err)
	}
	return c, stamp, nil
}

// remedy says what helps a host that cannot read an entry.
func remedy(format byte) string {
	if format < entryFormatMin {
		return "a vcnd that is too old wrote it"
	}
	return "the other hosts were upgraded while this one was off; install their version of vcn here, and start vcnd"
}
