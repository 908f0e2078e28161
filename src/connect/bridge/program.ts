import { FRAME, MAX_FRAME_BYTES, WINDOW_BYTES } from './frames.ts'

/** An agent that is starting has no control socket yet. */
const CONNECT_TIMEOUT_S = 20
/** For an engine that keeps stdin open after its client has died. */
const ABANDONED_S = 60

/**
 * The node's end of the bridge; its arguments are the socket and the seconds to wait for it. It is
 * sent with the exec, so it works in a node of any release. Perl starts in a tenth of the time of
 * Node.js, and faster still without modules, hence Linux's constants as numbers.
 */
const PROGRAM = `
my ($path, $patience) = @ARGV;
my ($AF_UNIX, $NONBLOCKING_STREAM, $SHUT_WR, $EAGAIN) = (1, 1 | 2048, 1, 11);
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
    $channels{$id} = { id => $id, deadline => time + $patience } if $type == ${FRAME.open};
    my $channel = $channels{$id} or next;
    $channel->{queue} .= $data if $type == ${FRAME.data};
    $channel->{unacked} -= $data if $type == ${FRAME.ack};
    $channel->{ending} = 1 if $type == ${FRAME.end};
    delete $channels{$id} if $type == ${FRAME.close};
  }
}

sub try_connect {
  my ($channel) = @_;
  socket(my $socket, $AF_UNIX, $NONBLOCKING_STREAM, 0);
  return $channel->{socket} = $socket if connect($socket, pack('S Z*', $AF_UNIX, $path));
  finish($channel->{id}, "connect to $path: $!") if time > $channel->{deadline};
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
  cmd: ['/usr/bin/perl', '-e', PROGRAM, '/run/serfnode/control.sock', `${CONNECT_TIMEOUT_S}`],
  // Perl warns if the node's image names a locale that it lacks.
  env: ['LC_ALL=C'],
}
