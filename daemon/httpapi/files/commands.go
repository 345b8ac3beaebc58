package files

import (
	"archive/tar"
	"cmp"
	"io"

	"vcn/api"
	"vcn/internal/shellquote"
)

// shell returns a command that runs a script with arguments.
func shell(script string, args ...string) string {
	command := "sh -ec"
	for _, word := range append([]string{script, "sh"}, args...) {
		command += " " + shellquote.Quote(word)
	}
	return command
}

// shareScript gives "$part/copy" the rights of new files if its folder is shared, which means that the folder's group may
// write there and is passed on. That group may then write what it may read, unless the account's umask forbids it.
const shareScript = `if [ -n "$(find "$part/.." -maxdepth 0 -perm -g=ws)" ]; then
	find "$part/copy" -type d -exec chmod g+s {} +
	[ $(($(umask) & 020)) != 0 ] || find "$part/copy" ! -type l -perm -u=w,g=r -exec chmod g+w {} +
fi`

// partFolder returns a script that makes the hidden folder $part beside a path, and removes it at the end.
func partFolder(path string) string {
	return `part=$(mktemp -d -- "$(dirname -- "` + path + `")/` + api.PartPrefix + `XXXXXXXX")
case $part in /*) ;; *) part=./$part ;; esac
trap 'chmod -R u+rwX -- "$part"; rm -rf -- "$part"' EXIT
trap 'exit 1' HUP TERM`
}

// newCopyScript returns a script that makes a copy at the path $1. fill must make the copy as "$part/copy". The copy gets
// its name when it is whole and on the disk, and replaces nothing.
func newCopyScript(fill string) string {
	return `exec 2>/dev/null
` + partFolder("$1") + `
` + fill + `
chmod -R u+w -- "$part/copy"
` + shareScript + `
sync -f -- "$part"
mv -nT -- "$part/copy" "$1"
[ ! -e "$part/copy" ]
sync -- "$part"`
}

// CopyCommand returns the command that copies a file or a folder on one frontend.
func CopyCommand(from, to string) string {
	return shell(newCopyScript(`cp -RH -- "$2" "$part/copy"`), to, from)
}

// SendCommand returns the command that prints a file or a folder as an archive for ReceiveCommand. Like CopyCommand, it
// follows a link that it is given, and no link inside a folder.
func SendCommand(from string) string {
	return shell(`exec 2>/dev/null
export LC_ALL=C
if [ -d "$1" ]; then
	exec tar -c -f - --sparse --no-unquote --transform 's,^\.,copy,S' -C "$1" .
fi
exec tar -c -f - --sparse --no-unquote --transform 's,.*,copy,' --dereference -- "$1"`, from)
}

// confirmationName is the only entry of the archive that ConfirmArchive writes.
const confirmationName = "complete"

// ReceiveCommand returns the command that makes a copy from the output of SendCommand. It keeps nothing unless the
// output of ConfirmArchive follows, because tar also ends its archive properly after it has left a file out.
func ReceiveCommand(to string) string {
	return shell(newCopyScript(`tar -x -f - --ignore-zeros --touch --no-same-owner --no-same-permissions --no-unquote -C "$part"
[ -f "$part/`+confirmationName+`" ]`), to)
}

// ConfirmArchive tells a ReceiveCommand that the SendCommand has succeeded.
func ConfirmArchive(receiver io.Writer) error {
	out := tar.NewWriter(receiver)
	return cmp.Or(out.WriteHeader(&tar.Header{Name: confirmationName, Mode: 0o600}), out.Close())
}

// MoveCommand returns the command that moves a file or a folder to another file system, which SFTP cannot. The
// original is deleted when the whole copy is on the disk.
func MoveCommand(from, to string) string {
	return shell(`exec 2>/dev/null
[ "$(stat -c %d -- "$1")" != "$(stat -Lc %d -- "$(dirname -- "$2")")" ]
[ -w "$(dirname -- "$1")" ]
`+partFolder("$2")+`
cp -RP --preserve=mode,timestamps,links -- "$1" "$part/copy"
`+shareScript+`
mv -nT -- "$part/copy" "$2"
[ ! -e "$part/copy" ]
[ ! -L "$part/copy" ]
sync -f -- "$part"
rm -rf --one-file-system -- "$1"`, from, to)
}

// MaterialCommand returns the command that makes the folder of material, and links each home to it. The
// roll users links the homes that come later. From its version 1.4 on, a service replaces the links of students by copies.
func MaterialCommand() string {
	return "sudo -n " + shell(`cd ..
mkdir -p -m 755 "$1"
find "$1" -type d -exec chgrp sudo {} + -exec chmod g+rwxs {} +
perl -e '$m = shift; -l "$_/$m" or -e "$_/$m/.vcn-material" or symlink "../$m", "$_/$m" or symlink "../$m", "$_/$m of the course" for grep /^[a-z][\w-]*$/, @ARGV' "$1" *
[ ! -e /etc/systemd/system/vcn-material.service ] || systemctl restart --no-block vcn-material.service`, api.MaterialFolder)
}
