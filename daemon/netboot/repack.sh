# Makes vcn.deb in directory $1 of the package vcn that is installed on this machine.
cd "$1"
mkdir -p root/DEBIAN
dpkg-query -s vcn | sed -e /^Status:/d -e '/^Conffiles:/,/^[^ ]/{/^Conffiles:/d;/^ /d}' >root/DEBIAN/control
# Documentation may have been left out here.
dpkg-query -L vcn | while read -r f; do
	if [ "$f" != /. ] && { [ -e "$f" ] || [ -L "$f" ]; }; then echo "${f#/}"; fi
done >files
tar -C / --no-recursion -cf - -T "$PWD/files" | tar -C root -xf -
for s in postinst prerm postrm; do cp "/var/lib/dpkg/info/vcn.$s" "root/DEBIAN/$s"; done
dpkg-deb --root-owner-group -Znone --build root vcn.deb >/dev/null
rm -r root files
