# Serves uploads that go on after a break, for program.go. It needs only Debian's perl-base, and starts in the home.
#
# The arguments are RECORDS PREFIX SUFFIX LIFETIME, an operation of the table at the end, and that operation's own.
# An answer is a line: vcn-answer KIND NUMBER NUMBER NUMBER, and three texts in hexadecimal, each after an x.
#
# An upload is its part, PREFIX and id beside the target, and its record, RECORDS/id.
# When the file has its name, a symbolic link that describes the file takes the place of the record for a day.
#
# After a crash a part can end in zeros, so its size is not the offset. The offset is in the checkpoint, a file with the
# part's name and SUFFIX, which is written after each sync of the part. A part without a checkpoint begins again.
# A request that writes holds a shared lock on the checkpoint. While one does, there has been no crash, and the whole part is valid.
use strict;
use Errno;
use Fcntl qw(:DEFAULT :flock);

my ($RECORDS, $PREFIX, $SUFFIX, $LIFETIME, $operation, @arguments) = @ARGV;
my ($BLOCK_BYTES, $FINISHED_LIFETIME, $LISTED_MAX, $SYNC_SECONDS) = (1 << 20, 86400, 100, 10);
$| = 1;

sub answer {
	my ($kind, $numbers, @texts) = @_;
	print join(' ', "\nvcn-answer", $kind, (map { $numbers->[$_] || 0 } 0 .. 2), map { 'x' . unpack 'H*', $texts[$_] // '' } 0 .. 2), "\n";
}
sub refuse { answer($_[0]); exit }

# fail refuses with the cause of the last system call.
sub fail {
	refuse($!{ENOSPC} || $!{EDQUOT} || $!{EFBIG} ? 'full' : $!{EACCES} || $!{EPERM} ? 'denied' : $!{ENOENT} ? 'missing' : $!{ENOTDIR} ? 'nofolder' : 'failed');
}

sub folder_of { $_[0] =~ m{^(.*/)}s ? $1 : './' }
sub part_of { folder_of($_[0]{path}) . $PREFIX . $_[0]{id} }
sub checkpoint_of { part_of($_[0]) . $SUFFIX }
sub identity { join ':', (lstat $_[0])[7, 1, 9] }

# fsync syncs a handle. It is no method call, because that would load IO::File, which takes longer than a small upload.
sub fsync {
	require IO;
	return IO::Handle::sync($_[0]);
}

# output_of returns what a program prints.
sub output_of {
	open my $from, '-|', @_ or fail();
	local $/;
	return scalar <$from>;
}

# space returns the used and the free bytes of a folder, and whether these are of the account's quota.
sub space {
	my ($SYS_QUOTACTL_FD, $GET_USER_QUOTA, $quota) = (443, 0x80000700, "\0" x 72);
	my ($unit, $blocks, $unused, $available) = split ' ', output_of('stat', '-f', '-c', '%S %b %f %a', '--', $_[0]) or refuse('missing');
	my @disk = (($blocks - $unused) * $unit, $available * $unit, 0);
	sysopen my $folder, $_[0], O_RDONLY | O_DIRECTORY or return @disk;
	syscall($SYS_QUOTACTL_FD, fileno $folder, $GET_USER_QUOTA, $> + 0, $quota) == 0 or return @disk;
	my ($limit_kib, undef, $used) = unpack 'Q3', $quota;
	my $left = $limit_kib * 1024 - $used;
	return $limit_kib && $left <= $disk[1] ? ($used, $left > 0 ? $left : 0, 1) : @disk;
}

# read_record returns an unfinished upload. Its offset is the part's size. That is undefined if the part is not there, or
# if a crash has emptied the record.
sub read_record {
	my %upload = (id => $_[0]);
	sysopen my $record, "$RECORDS/$_[0]", O_RDONLY | O_NOFOLLOW or return;
	sysread $record, my $text, 1 << 16;
	@upload{qw(size replace path metadata)} = split /\0/, $text;
	my @part = $upload{path} ? lstat part_of(\%upload) : ();
	$upload{offset} = $part[7] if @part and -f _;
	$upload{expires} = ($part[9] // (stat $record)[9]) + $LIFETIME;
	return \%upload;
}

sub write_record {
	my ($upload, $next) = ($_[0], "$RECORDS/$_[0]{id}.$$");
	mkdir $RECORDS, 0700;
	my $record;
	return if open($record, '>', $next) and print($record join "\0", @$upload{qw(size replace path metadata)}) and close($record) and rename $next, "$RECORDS/$upload->{id}";
	my $cause = $! + 0;
	unlink $next, $upload->{offset} ? () : part_of($upload);
	$! = $cause;
	$!{ENOSPC} || $!{EDQUOT} ? refuse('homefull') : fail();
}

sub remove { unlink checkpoint_of($_[0]), part_of($_[0]), "$RECORDS/$_[0]{id}" }

# unfinished returns the upload of an id, unless it has expired or has lost its part.
sub unfinished {
	my $upload = read_record($_[0]) or return;
	remove($upload), return if $upload->{expires} <= time;
	return defined $upload->{offset} ? $upload : ();
}

# sweep removes all that has expired, and returns the other unfinished uploads.
sub sweep {
	opendir my $records, $RECORDS or return;
	my @uploads;
	for my $id (grep /^[0-9a-f]/, readdir $records) {
		if (!-l "$RECORDS/$id") { push @uploads, unfinished($id) }
		elsif ((lstat _)[9] + $FINISHED_LIFETIME <= time) { unlink "$RECORDS/$id" }
	}
	return @uploads;
}

sub tell_upload { answer('upload', [@{ $_[0] }{qw(size offset expires)}], @{ $_[0] }{qw(id path metadata)}) }

# tell_finished gives both answers of an upload that needs no bytes.
sub tell_finished {
	tell_upload({ id => $_[0], size => $_[1], offset => $_[1], path => $_[2] }) for 1, 2;
	exit;
}

# check_target refuses a name that the upload may not take. It returns the permissions of a file that it replaces.
sub check_target {
	my $mode = (lstat $_[0]{path})[2] // return;
	refuse('taken') if -d _;
	refuse('exists') unless $_[0]{replace};
	return -f _ ? $mode & 0777 : undef;
}

# open_checkpoint opens the checkpoint of an upload. It makes one that says 0, so that a full disk cannot stop an update.
sub open_checkpoint {
	sysopen my $checkpoint, checkpoint_of($_[0]), O_RDWR | O_CREAT | O_NOFOLLOW, 0600 or fail();
	write_checkpoint($checkpoint, 0) unless -s $checkpoint;
	return $checkpoint;
}

sub write_checkpoint {
	my ($checkpoint, $offset) = @_;
	sysseek $checkpoint, 0, 0;
	syswrite $checkpoint, sprintf "%020d\n", $offset or fail();
}

# synced_bytes returns how much of a locked part is known to be on the disk.
sub synced_bytes {
	my ($upload, $part) = @_;
	sysopen my $checkpoint, checkpoint_of($upload), O_RDONLY | O_NOFOLLOW or return 0;
	sysread $checkpoint, my $text, 64;
	return $text =~ /^(\d{20})\n/ && $1 <= (stat $part)[7] ? $1 + 0 : 0;
}

# has_writer reports whether a running request has written to a locked part.
sub has_writer {
	sysopen my $checkpoint, checkpoint_of($_[0]), O_RDWR | O_NOFOLLOW or return 0;
	return !flock $checkpoint, LOCK_EX | LOCK_NB;
}

# sync_part syncs a locked part. If that fails, it drops the unsynced bytes, which a second sync would not write.
sub sync_part {
	my ($upload, $part) = @_;
	return if fsync($part);
	my $cause = $! + 0;
	truncate $part, synced_bytes($upload, $part);
	$! = $cause;
	fail();
}

# save syncs a locked part that is valid to its end, and then notes its size in the checkpoint.
sub save {
	my ($upload, $part) = @_;
	sync_part($upload, $part);
	my $checkpoint = open_checkpoint($upload);
	write_checkpoint($checkpoint, (stat $part)[7]);
	fsync($checkpoint) or fail();
}

# lock_part locks the part, and refuses to go on if another request has finished it or removed it.
sub lock_part {
	my ($upload, $part) = @_;
	flock $part, LOCK_EX or fail();
	refuse('overtaken') unless (stat $part)[1] == (lstat part_of($upload))[1];
}

# lock_end locks the part for writing at the upload's offset, and refuses to go on if another request has added to it.
# The first writer after a crash drops the bytes behind the checkpoint.
sub lock_end {
	my ($upload, $part) = @_;
	lock_part($upload, $part);
	if (!$upload->{checkpoint}) {
		has_writer($upload) or truncate $part, synced_bytes($upload, $part) or fail();
		$upload->{checkpoint} = open_checkpoint($upload);
		flock $upload->{checkpoint}, LOCK_SH or fail();
	}
	refuse('overtaken') unless (stat $part)[7] == $upload->{offset};
}

# sync_folder makes the names in a folder durable, unless the account may only write there.
sub sync_folder {
	sysopen my $folder, $_[0], O_RDONLY | O_DIRECTORY or return;
	fsync($folder) or fail();
}

sub finish {
	my ($upload, $part) = @_;
	my ($from, $to, $record) = (part_of($upload), $upload->{path}, "$RECORDS/$upload->{id}");
	lock_end($upload, $part);
	sync_part($upload, $part);
	write_checkpoint($upload->{checkpoint}, $upload->{size});    # the name may be refused
	my $mode = check_target($upload);
	if (defined $mode) {
		chown -1, (lstat $to)[5], $part;
		chmod $mode, $part;
	}
	if (!$upload->{replace} and link $from, $to) { unlink $from }    # unlike rename, it replaces nothing
	else { check_target($upload); rename $from, $to or fail() }
	unlink checkpoint_of($upload);
	sync_folder(folder_of($to));
	symlink identity($to), "$record.$$" and rename "$record.$$", $record or unlink $record;
	$upload->{expires} = 0;
}

# append writes a block to a locked part. If the disk is full, it saves what has arrived before it refuses.
sub append {
	my ($upload, $part, $block) = @_;
	for (my $written = 0; $written < length $block;) {
		my $count = syswrite $part, $block, length($block) - $written, $written;
		if (!defined $count) {
			my $cause = $! + 0;
			save($upload, $part);
			$! = $cause;
			fail();
		}
		$written += $count;
	}
	@$upload{qw(offset expires)} = ($upload->{offset} + length $block, time + $LIFETIME);
}

# receive answers with the upload, appends the input to it, and answers again. Both answers count only synced bytes.
# It holds the lock of the part only while it writes or syncs, so a request that hangs stops no other.
sub receive {
	my ($upload) = @_;
	sysopen my $part, part_of($upload), O_WRONLY | O_APPEND | O_NOFOLLOW or fail();
	lock_part($upload, $part);
	save($upload, $part) if has_writer($upload);
	$upload->{offset} = synced_bytes($upload, $part);
	flock $part, LOCK_UN;
	if ($upload->{offset} == $upload->{size}) {
		finish($upload, $part);
		tell_finished(@$upload{qw(id size path)});
	}
	tell_upload($upload);
	my $saved_at = time;
	while (sysread STDIN, my $block, $BLOCK_BYTES) {
		lock_end($upload, $part);
		append($upload, $part, $block);
		if (time - $saved_at >= $SYNC_SECONDS) {
			save($upload, $part);
			$saved_at = time;
		}
		flock $part, LOCK_UN;
	}
	if ($upload->{offset} == $upload->{size}) {
		finish($upload, $part);
	} elsif ($upload->{checkpoint}) {
		lock_end($upload, $part);
		save($upload, $part);
	}
	tell_upload($upload);
}

sub make_folders {
	my ($path) = @_;
	while ($path =~ m{[^/](?=/)}g) {
		my $folder = substr $path, 0, pos $path;
		-d $folder or mkdir $folder or $!{EEXIST} or fail();
		-d $folder or refuse('nofolder');
	}
}

# create begins an upload, or goes on with the one that has this id.
sub create {
	my %upload;
	(@upload{qw(id size replace path metadata)}, my $makes_folders) = @_;
	tell_finished(@upload{qw(id size path)}) if lstat $upload{path} and readlink("$RECORDS/$upload{id}") eq identity($upload{path});
	my $mode = check_target(\%upload);
	make_folders($upload{path}) if $makes_folders;
	my $earlier = unfinished($upload{id});
	# A part outlasts its record if it is on a data volume, and the home was one of another cluster.
	my @part = lstat part_of(\%upload);
	my $has_part = -f _ && ($earlier || -o _) && $part[9] + $LIFETIME > time;
	@upload{qw(offset expires)} = $has_part ? ($part[7], $part[9] + $LIFETIME) : (0, time + $LIFETIME);
	if ($upload{size} - $upload{offset} > $BLOCK_BYTES) {
		sweep();
		answer('full', [$upload{offset}]), exit if $upload{size} - $upload{offset} > (space(folder_of($upload{path})))[1];
	}
	if (!$has_part) {
		unlink checkpoint_of(\%upload), part_of(\%upload);
		sysopen my $part, part_of(\%upload), O_WRONLY | O_CREAT | O_EXCL, ($mode // 0666) | 0600 or fail();
	}
	write_record(\%upload) unless $earlier and $earlier->{replace} == $upload{replace};
	receive(\%upload);
}

sub resume {
	my ($id) = @_;
	tell_finished($id, $1) if readlink("$RECORDS/$id") =~ /^(\d+):/;
	receive(unfinished($id) || refuse('gone'));
}

sub discard {
	my ($id) = @_;
	if (-l "$RECORDS/$id") { unlink "$RECORDS/$id" } else { remove(read_record($id) || refuse('gone')) }
	answer('done');
}

sub measure {
	my @uploads = sort { $b->{offset} <=> $a->{offset} } sweep();
	tell_upload($_) for splice @uploads, 0, $LISTED_MAX;
	answer('space', [space($_[0])]);
}

# version tells the size of a file, and a text that each change of it changes. No account can set a ctime.
sub version {
	my $text = output_of('env', 'TZ=UTC', 'stat', '-L', '-c', '%s %i %y %z', '--', $_[0]) or refuse('missing');
	answer('version', [$text =~ /^(\d+)/], $text);
}

my %operations = (create => \&create, resume => \&resume, discard => \&discard, measure => \&measure, version => \&version);
$operations{$operation}->(@arguments);
