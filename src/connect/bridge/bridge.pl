# The far end of the bridge. The command sends it, so it works in the image of any version. Perl starts in
# a tenth of the time of Node.js, and faster still without modules, hence Linux's constants as numbers.
# The arguments are the constants of frames.ts, and then one of:
#   socket PATH SECONDS    waits that long for the socket
#   port PORT ADDRESS...   tries these IPv4 addresses before those of the loopback
my ($OPEN, $DATA, $ACK, $END, $CLOSE, $MAX_FRAME_BYTES, $WINDOW_BYTES) = splice @ARGV, 0, 7;
my $try_connect = shift eq 'port' ? \&connect_to_port : \&connect_to_socket;
my ($AF_UNIX, $AF_INET, $AF_INET6, $STREAM, $F_SETFL, $NONBLOCKING) = (1, 2, 10, 1, 4, 2048);
my ($SOL_SOCKET, $SO_SNDTIMEO, $SOL_TCP, $TCP_NODELAY, $SHUT_WR, $EAGAIN) = (1, 21, 6, 1, 1, 11);
# For an engine that keeps stdin open after its client has died.
my $ABANDONED_S = 60;
my ($input, %channels) = ('');
$0 = 'serfnode bridge';
$SIG{PIPE} = 'IGNORE';
$| = 1;
binmode $_ for *STDIN, *STDOUT;

sub emit { print pack('N C N/a*', @_) or exit }
sub finish { my ($id, $reason) = @_; delete $channels{$id}; emit($id, $CLOSE, $reason) }

sub connect_to_socket {
  my ($channel) = @_;
  my ($path, $patience) = @ARGV;
  socket(my $socket, $AF_UNIX, $STREAM | $NONBLOCKING, 0);
  return $channel->{socket} = $socket if connect($socket, pack('S Z*', $AF_UNIX, $path));
  finish($channel->{id}, "connect to $path: $!") if time > $channel->{opened} + $patience;
}

# All addresses are in this network namespace, so `connect` blocks only on a full backlog, and then for at most 3 s.
sub connect_to_port {
  my ($channel, $reason) = @_;
  my ($port, @ips) = @ARGV;
  my @addresses = map { pack('S n C4 x8', $AF_INET, $port, split /[.]/) } @ips, '127.0.0.1';
  for my $address (@addresses, pack('S n x19 C x4', $AF_INET6, $port, 1)) {
    socket(my $socket, unpack('S', $address), $STREAM, 0);
    setsockopt($socket, $SOL_SOCKET, $SO_SNDTIMEO, pack('l!2', 3, 0));
    unless (connect($socket, $address)) { $reason //= "$!"; next }
    setsockopt($socket, $SOL_TCP, $TCP_NODELAY, 1);
    fcntl($socket, $F_SETFL, $NONBLOCKING);
    $channel->{socket} = $socket;
    return emit($channel->{id}, $OPEN, '');
  }
  finish($channel->{id}, $reason);
}

sub read_frames {
  sysread(STDIN, $input, $MAX_FRAME_BYTES, length $input) or exit;
  while (length $input >= 9 && length $input >= 9 + unpack('x5 N', $input)) {
    my ($id, $type, $data) = unpack('N C N/a', $input);
    substr($input, 0, 9 + length $data, '');
    $channels{$id} = { id => $id, opened => time } if $type == $OPEN;
    my $channel = $channels{$id} or next;
    $channel->{queue} .= $data if $type == $DATA;
    $channel->{unacked} -= $data if $type == $ACK;
    $channel->{ending} = 1 if $type == $END;
    delete $channels{$id} if $type == $CLOSE;
  }
}

sub write_socket {
  my ($channel) = @_;
  my $count = syswrite($channel->{socket}, $channel->{queue});
  # The agent does not read a body that it refuses, and its response says why.
  $count //= $! == $EAGAIN ? 0 : length $channel->{queue};
  substr($channel->{queue}, 0, $count, '');
  emit($channel->{id}, $ACK, $count);
}

sub read_socket {
  my ($channel) = @_;
  my $count = sysread($channel->{socket}, my $data, $MAX_FRAME_BYTES);
  return finish($channel->{id}, '') unless $count;
  $channel->{unacked} += $count;
  emit($channel->{id}, $DATA, $data);
}

while (1) {
  my @waiting = grep { !$_->{socket} } values %channels;
  $try_connect->($_) for @waiting;
  my @connected = grep { $_->{socket} } values %channels;
  my ($readable, $writable) = (chr 1, '');
  for (@connected) {
    shutdown($_->{socket}, $SHUT_WR) if !length $_->{queue} && delete $_->{ending};
    vec($readable, fileno $_->{socket}, 1) = 1 if $_->{unacked} < $WINDOW_BYTES;
    vec($writable, fileno $_->{socket}, 1) = 1 if length $_->{queue};
  }
  my $ready = select($readable, $writable, undef, @waiting ? 0.02 : $ABANDONED_S);
  exit unless $ready || @waiting || @connected;
  next if $ready < 0;
  for (@connected) {
    write_socket($_) if vec($writable, fileno $_->{socket}, 1);
    read_socket($_) if vec($readable, fileno $_->{socket}, 1);
  }
  read_frames() if vec($readable, 0, 1);
}
