package files

import (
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

// CopyCommand returns the command that copies a file or a folder. The copy gets its name when it is
// whole, and replaces nothing.
func CopyCommand(from, to string) string {
	return shell(`exec 2>/dev/null
part=$(mktemp -d -- "$(dirname -- "$2")/`+api.PartPrefix+`XXXXXXXX")
trap 'chmod -R u+rwX -- "$part"; rm -rf -- "$part"' EXIT
trap 'exit 1' HUP TERM
cp -RH -- "$1" "$part/copy"
chmod -R u+w -- "$part/copy"
mv -nT -- "$part/copy" "$2"
[ ! -e "$part/copy" ]`, from, to)
}

// MoveCommand returns the command that moves a file or a folder to another file system, which SFTP cannot. The
// original is deleted when the whole copy is on the disk.
func MoveCommand(from, to string) string {
	return shell(`exec 2>/dev/null
[ "$(stat -c %d -- "$1")" != "$(stat -Lc %d -- "$(dirname -- "$2")")" ]
[ -w "$(dirname -- "$1")" ]
part=$(mktemp -d -- "$(dirname -- "$2")/`+api.PartPrefix+`XXXXXXXX")
trap 'chmod -R u+rwX -- "$part"; rm -rf -- "$part"' EXIT
trap 'exit 1' HUP TERM
cp -RP --preserve=mode,timestamps,links -- "$1" "$part/copy"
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
