# Writes folders to standard output, for archive.go. It needs only Debian's perl-base.
#
# The arguments follow the program, each in hexadecimal on a line: FOLDER for the account's own
# download, or FOLDER HOMES ACCOUNT... for a collection, which runs as root.
#
# A record is a line: KIND NUMBER TIME xPATH, with the path in hexadecimal. NUMBER bytes follow "data".
use strict;
use Cwd 'abs_path';
use Errno;
use Fcntl;

my ($folder, $homes, @accounts) = map { chomp; pack 'H*', $_ } <DATA>;
my ($O_PATH, $PART_BYTES, $PATH_BYTES_MAX, $FREEZE_SECONDS_MAX) = (0x200000, 1 << 20, 400, 10);
my ($entries_left, $retries_left) = (100_000, 300);
my (@entries, %source, $found);    # an entry is KIND MODE MTIME CTIME SIZE DEVICE:INODE PATH
my ($instant, $frozen, $spool, @spooled) = (time);

sub record { print "$_[0] ", $_[1] || 0, ' ', $_[2] || 0, ' x', unpack('H*', $_[3] // ''), "\n" or exit 1 }
sub refuse { record(@_); exit }
sub note { push @entries, "$_[0] 0 0 0 0 0 $_[1]" }
sub fields { split / /, $entries[$_[0]], 7 }
sub source { $_[0] =~ s{^([^/]+)}{$source{$1}}r }
sub nap { select undef, undef, undef, 0.05 }

# late reports whether a ctime lies after the instant. No account can set a ctime.
sub late { @accounts and $_[0] > $instant and $_[0] <= time + 1 }

# freeze holds up all writes to the homes. The timer lets them go on even if this program is killed.
sub freeze {
	system(qw(systemd-run --quiet --collect --on-active=30 --timer-property=AccuracySec=1), "--unit=vcn-thaw-$$", qw(fsfreeze --unfreeze), $homes) == 0 or return;
	$frozen = system(qw(fsfreeze --freeze), $homes) == 0 or stop_timer();
}

sub thaw {
	return unless $frozen;
	$frozen = 0;
	stop_timer() if system(qw(fsfreeze --unfreeze), $homes) == 0;
}
sub stop_timer { system qw(systemctl --quiet stop), "vcn-thaw-$$.timer" }
END { thaw() }

# enter changes into a directory, if it is still the one that was seen.
sub enter {
	opendir my $dir, $_[0] or return;
	join(':', (stat $dir)[0, 1]) eq $_[1] and chdir $dir or return;
	return $dir;
}

# walk lists the working directory as $top. Upper levels come first, so a limit cuts the deepest. With $only it lists one file.
sub walk {
	my ($top, $limit, $owner, $only) = @_;
	my ($device, $inode, $mtime) = (stat '.')[0, 1, 9];
	my ($inflation_left, %seen) = @accounts ? 1 << 28 : 1 << 32;    # bytes of holes and of repeated hard links
	my @queue = ([$top, "$device:$inode"]);
	push @entries, "folder 0 $mtime 0 0 0 $top";
	while (my ($parent, $id) = @{ shift @queue // [] }) {
		my $dir = enter(source($parent), $id) or note('unreadable', $parent), next;
		my $is_home = @accounts && $folder eq '.' && $parent eq $top;
		while (defined(my $name = readdir $dir)) {
			next if $name eq '.' or $name eq '..' or $is_home and ($name =~ /^\./ or readlink($name) eq '../Material');
			next if $name =~ /^\.vcn-(material\z|parts\z|upload-)/ or defined $only and $name ne $only;
			note('many', $parent), last if $limit-- <= 0;
			$entries_left--;
			my $path = "$parent/$name";
			my ($dev, $ino, $mode, $links, $uid, undef, undef, $size, undef, $mtime, $ctime, undef, $blocks) = lstat $name or note('unreadable', $path), next;
			my $kind = -l _ ? 'link' : !-d _ && !-f _ || $dev != $device ? 'special' : length $path > $PATH_BYTES_MAX ? 'deep'
				: @accounts && $uid != $owner && ($uid != 0 || !($mode & 4)) ? 'foreign' : -d _ ? 'folder' : late($ctime) ? 'changed' : 'file';
			if ($kind eq 'file') {
				my $inflation = $links > 1 && $seen{$ino}++ ? $size : $size - 512 * $blocks;
				if ($inflation > $inflation_left) { $kind = 'sparse' } elsif ($inflation > 0) { $inflation_left -= $inflation }
			}
			push @entries, "$kind $mode $mtime $ctime $size $dev:$ino $path";
			push @queue, [$path, "$dev:$ino"] if $kind eq 'folder';
		}
		note('moving', $parent) if late((stat $dir)[10]);
	}
}

# place_in returns where a home has what is collected: at its top, or else in its copy of the material.
sub place_in {
	my ($account) = @_;
	my $copy = "$account/Material";
	return $folder if $folder eq '.' or -l $copy or !lstat "$copy/$folder";
	return "Material/$folder" if !lstat "$account/$folder";
	note('twice', "$copy/$folder");
	return $folder;
}

# walk_home lists the folder or the file of one account. It follows no link on the way there.
sub walk_home {
	my ($account, $limit, $owner, $file) = @_;
	chdir $homes or refuse('absent');
	my ($at, @names) = ($homes, $account, split m{/}, place_in($account));
	while (defined(my $name = shift @names)) {
		my ($dev, $ino, $uid) = (lstat $name)[0, 1, 4];
		$owner //= $uid;
		$file = $name, last if -f _ and !@names;
		$at .= "/$name";
		next if -d _ and enter($name, "$dev:$ino");
		push @entries, "folder 0 $instant 0 0 0 $account";
		return note(-l $name ? 'link' : 'absent', $account);
	}
	$found = $source{$account} = $at;
	walk($account, $limit, $owner, $file);
}

# copy passes a file to $take in parts, at least one. It returns why it could not, or nothing.
sub copy {
	my ($entry, $take) = @_;
	my (undef, undef, undef, $ctime, $left, $id, $path) = fields($entry);
	# The path may lead elsewhere by now. O_PATH opens no device, and waits for no pipe.
	sysopen my $at, source($path), $O_PATH | O_NOFOLLOW or return $!{EACCES} ? 'unreadable' : 'changed';
	my $same = sub { !@accounts or join(':', (stat $at)[0, 1, 10]) eq "$id:$ctime" };
	-f $at and $same->() or return 'changed';
	$left = -s $at || 0 unless @accounts;
	my $file;
	until (sysopen $file, '/proc/self/fd/' . fileno $at, O_RDONLY | O_NONBLOCK) {    # a client of NFS may hold a lease
		$!{EAGAIN} and !$frozen and $retries_left-- > 0 or return 'unreadable';
		nap();
	}
	do {
		my $n = sysread($file, my $part, $left < $PART_BYTES ? $left : $PART_BYTES) // return 'unreadable';
		($n or !$left) and $same->() and $take->($part) or return 'changed';
		$left -= $n;
	} while $left;
	return;
}

# set_aside copies files to the spool while room and time last. Small, recent ones are likeliest to change.
sub set_aside {
	my ($free) = `df -Pk "\$TMPDIR"` =~ /(\d+)\s+\d+%/;
	my $room = $free < 1 << 21 ? $free * 512 : 1 << 30;
	my @order = map { my @f = fields($_); $f[0] eq 'file' ? pack('CNN', $f[4] > $PART_BYTES, ~$f[3], $_) : () } 0 .. $#entries;
	for my $entry (map { unpack 'x5N', $_ } sort @order) {
		my $start = sysseek $spool, 0, 1;
		last if time > $instant + $FREEZE_SECONDS_MAX;
		next if $start + (fields($entry))[4] > $room;
		copy($entry, sub { syswrite($spool, $_[0]) == length $_[0] }) or $spooled[$entry] = $start;
	}
}

sub send_entry {
	my ($entry, $begun) = @_;
	my ($kind, $mode, $mtime, undef, $left, undef, $path) = fields($entry);
	return record($kind, 0, $mtime, $path) if $kind ne 'file';
	my $send = sub { $begun++ or record('file', $mode, $mtime, $path); record('data', length $_[0]); print $_[0] };
	if (defined $spooled[$entry]) {
		sysseek $spool, $spooled[$entry], 0;
		do {
			my $n = $left < $PART_BYTES ? $left : $PART_BYTES;
			sysread($spool, my $part, $n) == $n or exit 1;
			$send->($part);
			$left -= $n;
		} while $left;
	} elsif (my $why = copy($entry, $send)) {
		record($begun ? 'cut' : $why, 0, 0, $path);
	}
}

binmode STDOUT;
if (@accounts) {
	my $live = $homes eq '';
	$homes = abs_path($live ? '..' : $homes);
	$SIG{$_} = sub { exit 1 } for qw(HUP INT TERM PIPE);
	$SIG{ALRM} = \&thaw;
	$ENV{TMPDIR} //= '/var/tmp';
	$live &&= open $spool, '+>', undef;    # it has no name, and so it ends with this program
	freeze() if $live and (stat $spool)[0] != (stat $homes)[0];
	note('running', 'home') if $live and !$frozen;
	alarm $FREEZE_SECONDS_MAX;
	$instant = time;
	nap() while time == $instant;    # from now on each change gives a later ctime
	walk_home($accounts[$_], $entries_left / (@accounts - $_)) for 0 .. $#accounts;
	set_aside() if $live;
	alarm 0;
	thaw();
	$found or refuse('absent');
} else {
	chdir $folder and opendir my $dir, '.' or refuse($!{ENOENT} ? 'absent' : $!{ENOTDIR} ? 'special' : 'unreadable');
	my $at = abs_path('.');
	my $top = $at =~ m{([^/]+)\z} ? $1 : 'frontend';
	$source{$top} = $at;
	walk($top, $entries_left);
}
record('begin', 0, $instant);
send_entry($_) for 0 .. $#entries;
record('end');
__END__
