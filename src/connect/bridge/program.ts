import { FRAME, MAX_FRAME_BYTES, WINDOW_BYTES } from './frames.ts'

/** An agent that is starting has no control socket yet. */
const CONNECT_TIMEOUT_S = 20
/** For an engine that keeps stdin open after its client has died. */
const ABANDONED_S = 60

/** Arguments: the socket, and the seconds to wait for it. */
const CONNECT_TO_SOCKET = `
my ($path, $patience) = @ARGV;
my ($AF_UNIX, $NONBLOCKING_STREAM) = (1, 1 | 2048);
sub try_connect {
  my ($channel) = @_;
  socket(my $socket, $AF_UNIX, $NONBLOCKING_STREAM, 0);
  return $channel->{socket} = $socket if connect($socket, pack('S Z*', $AF_UNIX, $path));
  finish($channel->{id}, "connect to $path: $!") if time > $channel->{opened} + $patience;
}`

/**
 * Arguments: the port, and the IPv4 addresses to try before those of the loopback. All are in this
 * network namespace, so `connect` blocks only on a full backlog, and then for at most 3 s.
 */
const CONNECT_TO_PORT = `
my ($port, @ips) = @ARGV;
my ($AF_INET, $AF_INET6, $STREAM, $F_SETFL, $NONBLOCKING) = (2, 10, 1, 4, 2048);
my ($SOL_SOCKET, $SO_SNDTIMEO, $SOL_TCP, $TCP_NODELAY) = (1, 21, 6, 1);
my @addresses = map { pack('S n C4 x8', $AF_INET, $port, split /[.]/) } @ips, '127.0.0.1';
push @addresses, pack('S n x19 C x4', $AF_INET6, $port, 1);
sub try_connect {
  my ($channel, $reason) = @_;
  for my $address (@addresses) {
    socket(my $socket, unpack('S', $address), $STREAM, 0);
    setsockopt($socket, $SOL_SOCKET, $SO_SNDTIMEO, pack('l!2', 3, 0));
    unless (connect($socket, $address)) { $reason //= "$!"; next }
    setsockopt($socket, $SOL_TCP, $TCP_NODELAY, 1);
    fcntl($socket, $F_SETFL, $NONBLOCKING);
    $channel->{socket} = $socket;
    return emit($channel->{id}, ${FRAME.open}, '');
  }
  finish($channel->{id}, $reason);
}`

/**
 * The far end of the bridge, after one of the parts above. The command sends it, so it works in the
 * image of any release. Perl starts in a tenth of the time of Node.js, and faster still without
 * modules, hence Linux's constants as numbers.
 */
const PROGRAM = `
my ($SHUT_WR, $EAGAIN) = (1, 11);
my ($input, %channels) = ('');
$0 = 'serfnode bridge';
$SIG{PIPE} = 'IGNORE';
$| = 1;
binmode $_ for STDIN, STDOUT;

sub emit { print pack('N C N/a*', @_) or exit }
sub finish { my ($id, $reason) = @_; delete $channels{$id}; emit($id, ${FRAME.close}, $reason) }

sub read_frames {
  sysread(STDIN, $input, ${MAX_FRAME_BYTES}, length $input) or exit;
  while (length $input >= 9 && length $input >= 9 + unpack('x5 N', $input)) {
    my ($id, $type, $data) = unpack('N C N/a', $input);
    substr($input, 0, 9 + length $data, '');
    $channels{$id} = { id => $id, opened => time } if $type == ${FRAME.open};
    my $channel = $channels{$id} or next;
    $channel->{queue} .= $data if $type == ${FRAME.data};
    $channel->{unacked} -= $data if $type == ${FRAME.ack};
    $channel->{ending} = 1 if $type == ${FRAME.end};
    delete $channels{$id} if $type == ${FRAME.close};
  }
}

sub write_socket {
  my ($channel) = @_;
  my $count = syswrite($channel->{socket}, $channel->{queue});
  # The agent does not read a body that it refuses, and its response says why.
  $count //= $! == $EAGAIN ? 0 : length $channel->{queue};
  substr($channel->{queue}, 0, $count, '');
  emit($channel->{id}, ${FRAME.ack}, $count);
}

sub read_socket {
  my ($channel) = @_;
  my $count = sysread($channel->{socket}, my $data, ${MAX_FRAME_BYTES});
  return finish($channel->{id}, '') unless $count;
  $channel->{unacked} += $count;
  emit($channel->{id}, ${FRAME.data}, $data);
}

while (1) {
  my @waiting = grep { !$_->{socket} } values %channels;
  try_connect($_) for @waiting;
  my @connected = grep { $_->{socket} } values %channels;
  my ($readable, $writable) = (chr 1, '');
  for (@connected) {
    shutdown($_->{socket}, $SHUT_WR) if !length $_->{queue} && delete $_->{ending};
    vec($readable, fileno $_->{socket}, 1) = 1 if $_->{unacked} < ${WINDOW_BYTES};
    vec($writable, fileno $_->{socket}, 1) = 1 if length $_->{queue};
  }
  my $ready = select($readable, $writable, undef, @waiting ? 0.02 : ${ABANDONED_S});
  exit unless $ready || @waiting || @connected;
  next if $ready < 0;
  for (@connected) {
    write_socket($_) if vec($writable, fileno $_->{socket}, 1);
    read_socket($_) if vec($readable, fileno $_->{socket}, 1);
  }
  read_frames() if vec($readable, 0, 1);
}`

export const BRIDGE_PROCESS = {
  cmd: [
    '/usr/bin/perl',
    '-e',
    CONNECT_TO_SOCKET + PROGRAM,
    '/run/serfnode/control.sock',
    `${CONNECT_TIMEOUT_S}`,
  ],
  // Perl warns if the node's image names a locale that it lacks.
  env: ['LC_ALL=C'],
}

/** The command of a bridge to a TCP port of its own network namespace. */
export const portBridgeCommand = (port: number, addresses: readonly string[]): string[] => [
  '/usr/bin/perl',
  '-e',
  CONNECT_TO_PORT + PROGRAM,
  `${port}`,
  ...addresses,
]
